import { expect, test } from 'vitest'
import { formatProbeUrl, type ProbeTarget } from '#machines/node/kubelet/probe/prober'
import { findRedirectedProbe } from '#machines/node/kubelet/probe/redirects'
import type { ProbeResponse } from '#protocol/cri'

const target = {
  container: { name: 'app' },
  podIP: '10.0.0.1',
  probe: { httpGet: { scheme: 'HTTP', port: 8080, path: '/a/b?c=/d' } },
} as ProbeTarget
const follow = (location: string | undefined, statusCode = 302) =>
  findRedirectedProbe(target, { statusCode, location } as ProbeResponse)

test.each([
  '/x',
  'x',
  './x',
  '../x',
  '..',
  '.',
  'x/y:z',
  '?q=1',
  '/x/../y?q',
  '//10.0.0.1:81/x',
  'https://10.0.0.1:8443/x',
])('the location %s is resolved as a URL is', (location) => {
  const probe = follow(location)
  expect(probe && formatProbeUrl({ ...target, probe })).toBe(new URL(location, formatProbeUrl(target)).href)
})

test('another host, another status and a missing location are not followed', () => {
  expect([follow('http://example.com/'), follow('/x', 304), follow(undefined)]).toEqual([
    undefined,
    undefined,
    undefined,
  ])
})
