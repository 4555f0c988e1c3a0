import { expect, onTestFinished, test, vi } from 'vitest'
import { toApiResponse, toRestRequest } from '#cli/testing/real-cluster/requests'
import { createEnvironment } from '#cli/testing/real-cluster/worker/kubectl-process'

const PODS = { group: '', version: 'v1', kind: 'Pod', plural: 'pods', namespaced: true }

test('the environment cannot add flags or choose a server', () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  for (const name of ['KUBERC', 'KUBECTL_APPLYSET', 'KUBERNETES_MASTER', 'POD_NAMESPACE']) vi.stubEnv(name, 'chosen')
  expect(Object.values(createEnvironment())).not.toContain('chosen')
  expect(createEnvironment()['KUBERC']).toBe('off')
})

test('a deletion needs a name, and keeps its dry run', () => {
  expect(() =>
    toRestRequest(PODS, { verb: 'delete', resource: 'pods' }, { namespace: 'ns', alias: 'default' }),
  ).toThrow('names no object')
  expect(
    toRestRequest(
      PODS,
      { verb: 'delete', resource: 'pods', name: '../a', options: { dryRun: true } },
      { namespace: 'ns', alias: 'default' },
    ),
  ).toMatchObject({ path: '/api/v1/namespaces/ns/pods/..%2Fa?dryRun=All', body: '{"dryRun":["All"]}' })
})

test('the items of a list get their kind', () => {
  const body = JSON.stringify({ apiVersion: 'v1', kind: 'PodList', metadata: {}, items: [{ metadata: { name: 'a' } }] })
  expect(toApiResponse({ code: 200, body, warnings: [] }).list?.objects.values()).toMatchObject([{ kind: 'Pod' }])
})
