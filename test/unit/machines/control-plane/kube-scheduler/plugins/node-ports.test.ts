import { expect, test } from 'vitest'
import { createNodePortsPlugin } from '#machines/control-plane/kube-scheduler/plugins/node-ports'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginPrePhase } from './helpers.ts'

const nodePortsPlugin = createNodePortsPlugin(true)
const withHostPort = (hostPort: number, overrides: object = {}) => ({
  containers: [{ name: 'c', ports: [{ containerPort: 80, hostPort, ...overrides }] }],
})
const cache = makeSchedulerCache(
  [makeNode('a')],
  [makePodWithRequests('p', { spec: { nodeName: 'a', ...withHostPort(80, { hostIP: '127.0.0.1' }) } } as object)],
)

test.each([
  ['the same port, on every address', withHostPort(80), true],
  ['the same port and address', withHostPort(80, { hostIP: '127.0.0.1' }), true],
  ['another address', withHostPort(80, { hostIP: '10.0.0.1' }), false],
  ['another protocol', withHostPort(80, { protocol: 'UDP' }), false],
  ['another port', withHostPort(81), false],
])('%s', (_, spec, conflicts) => {
  const reason = "node(s) didn't have free ports for the requested pod ports"
  expect(runPluginFilter(nodePortsPlugin, spec, cache, 'a')).toBe(conflicts ? reason : '')
})
test('is skipped unless the pod has a host port', () => {
  expect([
    runPluginPrePhase(nodePortsPlugin, 'preFilter', {}, cache),
    runPluginPrePhase(nodePortsPlugin, 'preFilter', withHostPort(1), cache),
  ]).toEqual(['skip', 'on all'])
})
