import { expect, onTestFinished, test, vi } from 'vitest'
import { findOutage, parseResult } from '#cli/real-cluster/command-result'
import { prepareCommand } from '#cli/real-cluster/prepare-command'
import { toApiResponse, toRestRequest } from '#cli/real-cluster/requests'
import { createEnvironment } from '#cli/real-cluster/worker/kubectl-process'

const PODS = { group: '', version: 'v1', kind: 'Pod', plural: 'pods', namespaced: true }

test.each([
  ['-ndefault get sa default', 'get sa default --namespace=ns'],
  ['get ns default', 'get ns ns'],
  ['delete pods --all --timeout 1m', 'delete pods --timeout=60000ms --selector=!kube-orrery/client'],
  ['delete pods -l a!=b', 'delete pods --selector=a!=b,!kube-orrery/client'],
  ['delete pods --selector=', 'delete pods'],
  ['create pdb a --selector a=b', 'create poddisruptionbudget a --selector=a=b'],
  ['exec a -i -- b -n default --token=c', 'exec a --stdin=true --pod-running-timeout=1s -- b -n default --token=c'],
])('arguments of %s', (text, expected) => {
  expect(prepareCommand({ command: 'line', argv: text.split(' '), text }, 'ns', 'folder').argv.join(' ')).toBe(expected)
})

test('the environment cannot add flags or choose a server', () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  for (const name of ['KUBERC', 'KUBECTL_APPLYSET', 'KUBERNETES_MASTER', 'POD_NAMESPACE']) vi.stubEnv(name, 'chosen')
  expect(Object.values(createEnvironment())).not.toContain('chosen')
  expect(createEnvironment()['KUBERC']).toBe('off')
})

test.each([
  ['exec', 'error: dial tcp: refused\ncommand terminated with exit code 7', 'NonZeroExitCode', false],
  ['run', 'pod default/a terminated (Error)', 'NonZeroExitCode', false],
  ['rollout status', 'error: deployment "web" exceeded its progress deadline', 'CommandFailed', false],
  ['get', 'Unable to connect to the server: EOF', 'CommandFailed', true],
  ['logs', 'error: unexpected EOF', 'CommandFailed', true],
  ['get', 'Error from server: etcdserver: leader changed', '', true],
])('%s: %s', (verb, error, reason, isOutage) => {
  const result = parseResult(verb, { exitCode: 1, stdout: '', stderr: `${error}\n` })
  expect([result.reason, findOutage(result) !== undefined]).toEqual([reason, isOutage])
})

test('warnings and a container that is down are recognized', () => {
  expect(parseResult('apply', { exitCode: 0, stdout: '', stderr: 'Warning: old\n' }).warnings).toEqual(['old'])
  const stderr = 'error: Internal error occurred: unable to upgrade connection: container not found ("web")\n'
  expect(parseResult('exec', { exitCode: 1, stdout: '', stderr }).status?.isContainerDown).toBe(true)
})

test('a deletion needs a name, and keeps its dry run', () => {
  expect(() => toRestRequest(PODS, { verb: 'delete', resource: 'pods' }, 'ns')).toThrow('names no object')
  expect(
    toRestRequest(PODS, { verb: 'delete', resource: 'pods', name: '../a', options: { dryRun: true } }, 'ns'),
  ).toMatchObject({ path: '/api/v1/namespaces/ns/pods/..%2Fa?dryRun=All', body: '{"dryRun":["All"]}' })
})

test('the items of a list get their kind', () => {
  const body = JSON.stringify({ apiVersion: 'v1', kind: 'PodList', metadata: {}, items: [{ metadata: { name: 'a' } }] })
  expect(toApiResponse({ code: 200, body, warnings: [] }).list?.objects.values()).toMatchObject([{ kind: 'Pod' }])
})
