/** Tells the denials of our guards from those that the test has arranged, such as by a quota of its own. */
import { RealClusterError } from '#cluster/real/connection'
import { ACCOUNT_NAME, POLICY_MESSAGE_PREFIX } from './names.ts'

export const createGuardError = (what: string, why: string, advice = 'Change the test'): RealClusterError =>
  new RealClusterError(`${what} is refused on a real cluster: ${why}. ${advice}, or run it only in the simulator.`)

/** @param subject The object, command or request that names the namespace. */
export function requireOwnNamespace(subject: string, namespace: string | undefined): void {
  if (namespace && namespace !== 'default')
    throw createGuardError(
      `${subject} in the namespace "${namespace}"`,
      'a test has only its own namespace',
      'Make the test name "default" or no namespace',
    )
}

const ACCOUNT = `[Uu]ser "system:serviceaccount:default:${ACCOUNT_NAME}"`
const DEFINITION_DENIAL = new RegExp(`${ACCOUNT} cannot (?:create|patch|update) resource "customresourcedefinitions"`)
const DENIED_OBJECT = /(?<!\S)(\w+)(?:\.\S+)? ("[^"]+") is forbidden: .*$/
const DENIALS: readonly (readonly [pattern: RegExp, explanation: string, advice?: string])[] = [
  [new RegExp(`${POLICY_MESSAGE_PREFIX}(.*)`), 'it involves'],
  [new RegExp(`${ACCOUNT} (cannot .*)`), 'a test is confined to the objects in its namespace, and'],
  [
    new RegExp(`${ACCOUNT} .* not currently held:\\s*(.*)`),
    'it grants rights that the test does not have, such as',
    'Make the test grant only namespaced resources, and name those of the core group in place of "*"',
  ],
  // For a pod template the server only warns. The pods would never appear, which must not look like a failed wait.
  [/violates? (PodSecurity "baseline.*)/, 'its pods violate'],
]

/** @throws {RealClusterError} When the server's errors or warnings in `text` come from one of the guards. */
export function throwIfRefused(what: string, text: string): void {
  const unescaped = text.replaceAll('\\"', '"')
  if (DEFINITION_DENIAL.test(unescaped))
    throw new RealClusterError(
      `${what} is refused on a real cluster: a test cannot create or change customresourcedefinitions. Apply the same definition to the cluster yourself first.`,
    )
  for (const [pattern, explanation, advice] of DENIALS) {
    const denial = pattern.exec(unescaped)
    if (denial === null) continue
    // One command can apply many objects. The server names the denied one earlier in the same line.
    const object = DENIED_OBJECT.exec(unescaped.slice(0, denial.index))
    const subject = object ? `${what} of ${object[1]} ${object[2]}` : what
    throw createGuardError(subject, `${explanation} ${denial[1]}`, advice)
  }
}
