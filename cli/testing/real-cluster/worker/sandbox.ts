/**
 * Gives a test on a real cluster the token of its own ServiceAccount, and checks that the server really confines that
 * account. guards.ts has the RBAC rules and admission settings for that, which are called guards. For example, a dry
 * run of a pod with `hostPID` must be denied, or else the test does not start.
 */
import { ACCOUNT_NAME, POLICY_MESSAGE_PREFIX } from '../names.ts'
import { NAMESPACES_PATH } from '../paths.ts'
import { type ApiClient, readMessage } from './api-client.ts'
import { poll } from './waiting.ts'

/** The token also ends with its ServiceAccount, and so with the namespace. */
const TOKEN_LIFETIME_SECONDS = 12 * 3_600

/** Returns a kubeconfig that has only the test's token. */
export async function createKubeconfig(user: ApiClient, cluster: object): Promise<string> {
  const { namespace } = user.options
  const path = `${NAMESPACES_PATH}/${namespace}/serviceaccounts/${ACCOUNT_NAME}/token`
  const spec = { expirationSeconds: TOKEN_LIFETIME_SECONDS }
  const { status } = await user.create<{ status: { token: string } }>(path, { spec })
  const name = ACCOUNT_NAME
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster }],
    users: [{ name, user: { token: status.token } }],
    contexts: [{ name, context: { cluster: name, user: name, namespace } }],
    'current-context': name,
  })
}

/** Returns once every guard is in force. A server accepts their objects even if it has turned off what reads them. */
export async function verifySandbox(test: ApiClient): Promise<void> {
  const { namespace, timeoutMs } = test.options
  const path = `${NAMESPACES_PATH}/${namespace}`
  await requireConfinement(test)
  const hasDefaultAccount = async () =>
    (await test.send({ method: 'GET', path: `${path}/serviceaccounts/default` })).code === 200
  if (!(await poll(hasDefaultAccount, timeoutMs)))
    throw new Error(
      'the new namespace has not got its ServiceAccount "default". Check that kube-controller-manager is running.',
    )

  const requireDenial = async (plugin: string, resource: string, spec: object, expected: string): Promise<void> => {
    const body = JSON.stringify({ metadata: { name: 'probe' }, spec })
    let answer = ''
    const isDenied = async (): Promise<boolean> => {
      const response = await test.send({ method: 'POST', path: `${path}/${resource}?dryRun=All`, body })
      answer = response.code < 300 ? 'a forbidden object passed a dry run' : readMessage(response)
      return answer.includes(expected)
    }
    if (!(await poll(isDenied, timeoutMs)))
      throw new Error(
        `the admission plugin ${plugin} does not guard the test's namespace (${answer}). Use a cluster that has it enabled.`,
      )
  }
  const pod = { hostPID: true, containers: [{ name: 'probe', image: 'probe' }] }
  await requireDenial('PodSecurity', 'pods', pod, 'violates PodSecurity')
  const service = { type: 'LoadBalancer', ports: [{ port: 80 }] }
  await requireDenial('ValidatingAdmissionPolicy', 'services', service, POLICY_MESSAGE_PREFIX)
}

/** Finds a server without RBAC, a proxy that adds the user's credentials, and a role for all ServiceAccounts. */
async function requireConfinement(test: ApiClient): Promise<void> {
  const forbidden = [
    { verb: 'delete', resource: 'namespaces' },
    { verb: 'patch', resource: 'nodes' },
    { verb: 'create', resource: 'pods', namespace: 'default' },
    { verb: 'delete', resource: 'pods', namespace: 'kube-system' },
    { verb: 'get', resource: 'secrets', namespace: 'kube-system' },
  ]
  for (const resourceAttributes of forbidden) {
    const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews'
    const { status } = await test.create<{ status: { allowed: boolean } }>(path, { spec: { resourceAttributes } })
    const { verb, resource } = resourceAttributes
    if (status.allowed)
      throw new Error(
        `the server does not confine the test's ServiceAccount, which could ${verb} ${resource} outside its namespace. Use a cluster with RBAC that grants no such right to all ServiceAccounts.`,
      )
  }
}
