import { expect, test } from 'vitest'
import { computeGrpcBackoffMs } from '#base/net/grpc-backoff'

test.each([
  [1, 1_000, 1_000],
  [2, 1_280, 1_920],
  [3, 2_048, 3_072],
  [20, 96_000, 144_000],
])('after %i failed dials, gRPC waits between %i and %i ms', (failures, minMs, maxMs) => {
  expect(computeGrpcBackoffMs(failures, 0)).toBeCloseTo(minMs)
  expect(computeGrpcBackoffMs(failures, 2 ** 32 - 1)).toBeCloseTo(maxMs)
})
