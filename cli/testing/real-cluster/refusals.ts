/**
 * Recognizes when a real cluster has denied a request because of our guards, which are the RBAC rules, the admission
 * policy and the Pod Security labels that confine a test to its namespace. Such a denial says nothing about the
 * application, so it becomes a `RealClusterError`, which makes the test inconclusive.
 *
 * For example, the guards deny a Service of type LoadBalancer. A denial by a ResourceQuota that the test has created is
 * instead an ordinary result. Only the text of the server's message tells the two apart.
 */
import { RealClusterError } from '#runtime/cluster/real-connection/connection'
import { ACCOUNT_NAME, POLICY_MESSAGE_PREFIX } from './names.ts'

const createRefusal = (statement: string, why: string, advice = 'Change the test'): RealClusterError =>
  new RealClusterError(`${statement} on a real cluster: ${why}. ${advice}, or run it only in the simulator.`)

export const createGuardError = (what: string, why: string, advice?: string): RealClusterError =>
  createRefusal(`${what} is refused`, why, advice)

/**
 * @param subject The object, command or request that names the namespace.
 * @param alias What the test calls its own namespace.
 */
export function requireOwnNamespace(subject: string, namespace: string | undefined, alias: string): void {
  if (namespace && namespace !== alias)
    throw createGuardError(
      `${subject} in the namespace "${namespace}"`,
      'a test has only its own namespace',
      `Make the test name "${alias}" or no namespace`,
    )
}

const ACCOUNT = `[Uu]ser "system:serviceaccount:[^:"]+:${ACCOUNT_NAME}"`
const DEFINITION_DENIAL = new RegExp(`${ACCOUNT} cannot (?:create|patch|update) resource "customresourcedefinitions"`)
const DENIED_OBJECT = /(?<!\S)(\w+)(?:\.\S+)? "([^"]+)" is forbidden: .*$/
const DENIALS: readonly (readonly [pattern: RegExp, explanation: string, advice?: string])[] = [
  [new RegExp(`${POLICY_MESSAGE_PREFIX}(.*)`), 'a test cannot ask for'],
  [new RegExp(`${ACCOUNT} (cannot .*)`), 'a test is confined to the objects in its namespace, and'],
  [
    new RegExp(`${ACCOUNT} .* not currently held:\\s*(.*)`),
    'it grants rights that the test does not have, such as',
    'Make the test grant only namespaced resources, and name those of the core group in place of "*"',
  ],
  // Helm finds that a cluster-scoped object of a chart exists, and stops before the server can deny anything.
  [/(\w+ "[^"]+") in namespace "" exists and cannot be imported/, 'a release of a test cannot own the cluster-scoped'],
  // For a pod template the server only warns. The pods would never appear, which must not look like a failed wait.
  [/violates? (PodSecurity "baseline.*)/, 'the pods violate'],
]

interface Denial {
  readonly why: string
  readonly advice: string | undefined
  /** The denied object, if the server names it. */
  readonly object: { readonly resource: string; readonly name: string } | undefined
}

function findDenial(text: string): Denial | undefined {
  const unescaped = text.replaceAll('\\"', '"')
  for (const [pattern, explanation, advice] of DENIALS) {
    const denial = pattern.exec(unescaped)
    if (denial === null) continue
    // One command can apply many objects. The server names the denied one earlier in the same line.
    const [, resource, name] = DENIED_OBJECT.exec(unescaped.slice(0, denial.index)) ?? []
    const object = resource && name ? { resource, name } : undefined
    return { why: `${explanation} ${denial[1]}`, advice, object }
  }
  return undefined
}

/** @throws {RealClusterError} When the server's errors or warnings in `text` come from one of the guards. */
export function throwIfRefused(what: string, text: string): void {
  if (DEFINITION_DENIAL.test(text.replaceAll('\\"', '"')))
    throw new RealClusterError(
      `${what} is refused on a real cluster: a test cannot create or change customresourcedefinitions. Apply the same definition to the cluster yourself first.`,
    )
  const denial = findDenial(text)
  if (denial === undefined) return
  const { why, advice, object } = denial
  const subject = object ? `${what} for ${object.resource}/${object.name}` : what
  throw createGuardError(subject, why, advice)
}

/**
 * @param owner The object of an Event, such as `DaemonSet logs`.
 * @throws {RealClusterError} When the Event says that a guard has denied what a controller creates for the owner.
 */
export function throwIfDependentsRefused(owner: string, message: string): void {
  const denial = findDenial(message)
  if (denial === undefined) return
  const { why, advice, object } = denial
  if (object === undefined) throw createGuardError(owner, why, advice)
  throw createRefusal(`The ${object.resource} of ${owner} are refused`, why, advice)
}
