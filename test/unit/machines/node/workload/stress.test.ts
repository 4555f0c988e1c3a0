import { expect, test } from 'vitest'
import { parseStressCommand } from '#node/workload/stress'

test.each([
  ['tools', 'stress --cpu 2', { cpuMillis: 2_000 }],
  ['tools', '/bin/sh -c exec stress -c 1 -t 2m', { cpuMillis: 1_000, exits: { afterMs: 120_000, code: 0 } }],
  ['progrium/stress:1', '--cpu 1 --vm 2 --vm-bytes 1K', { cpuMillis: 1_000, memoryBytes: 2_048 }],
  ['tools', '--cpu 1', {}],
  ['tools', 'sh -c stress --cpu 1 -t 5; sleep 99', {}],
])('in %s, `%s` declares %j', (image, command, expected) => {
  expect(parseStressCommand(image, command)).toEqual(expected)
})
