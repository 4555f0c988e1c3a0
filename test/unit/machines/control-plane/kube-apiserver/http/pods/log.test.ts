import { expect, test } from 'vitest'
import { formatPodLog } from '#api/printers/pod-log'
import { isLogContainerRunning, parsePodLogOptions } from '#machines/control-plane/kube-apiserver/http/pods/log'
import type { ApiRequest, ApiResponse } from '#protocol/api'

const at = 1_767_225_600_000
const lines = [
  { at, stream: 'stdout' as const, text: 'one\ntwo\n' },
  { at: at + 1_500, stream: 'stderr' as const, text: 'three\n' },
  { at: at + 2_000, stream: 'stdout' as const, text: 'rest' },
]

test('parses the query as PodLogOptions', () => {
  expect(parsePodLogOptions(new URLSearchParams('container=c&follow=1&previous=false&tailLines=2&sinceTime='))).toEqual(
    {
      container: 'c',
      follow: true,
      previous: false,
      tailLines: 2,
    },
  )
})
test('returns log lines unchanged by default', () => {
  expect(formatPodLog(lines, {}, at)).toBe('one\ntwo\nthree\nrest')
})
test('a line that took several writes counts once', () => {
  const log = [...lines, { at: at + 3_000, stream: 'stdout' as const, text: 'ed\n' }]
  expect(formatPodLog(log, { tailLines: 1, timestamps: true }, at)).toBe('2026-01-01T00:00:03Z rested\n')
})
test('applies tailLines, sinceSeconds, sinceTime and limitBytes', () => {
  expect(formatPodLog(lines, { tailLines: 2 }, at)).toBe('three\nrest')
  expect(formatPodLog(lines, { sinceSeconds: 1 }, at + 2_500)).toBe('three\nrest')
  expect(formatPodLog(lines, { sinceTime: '2026-01-01T00:00:02Z' }, at)).toBe('rest')
  expect(formatPodLog(lines, { limitBytes: 5 }, at)).toBe('one\nt')
})
test('timestamps omit trailing zeros', () => {
  expect(formatPodLog(lines, { timestamps: true, tailLines: 2 }, at)).toBe(
    '2026-01-01T00:00:01.5Z three\n2026-01-01T00:00:02Z rest',
  )
})
test('a followed log continues with all new entries, regardless of tailLines', () => {
  expect(formatPodLog(lines, { tailLines: 1 }, at, 1)).toBe('three\nrest')
})
test('detects whether the followed container is still running', () => {
  const buildResponse = (state: object): ApiResponse => ({
    type: 'api.response',
    code: 200,
    object: {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'p' },
      spec: { containers: [{ name: 'c' }] },
      status: { containerStatuses: [{ name: 'c', state }] },
    } as ApiResponse['object'] & object,
  })
  const request = { body: {} } as ApiRequest
  expect([
    isLogContainerRunning(buildResponse({ running: {} }), request),
    isLogContainerRunning(buildResponse({ terminated: {} }), request),
  ]).toEqual([true, false])
})
