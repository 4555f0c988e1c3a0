/** Tells the denials of our guards from those that the test has arranged, such as by a quota of its own. */
import { RealClusterError } from '#cluster/real/connection'
import { ACCOUNT_NAME, POLICY_MESSAGE_PREFIX } from './names.ts'

export const createGuardError = (what: string, why: string): RealClusterError =>
  new RealClusterError(
    `${what} is refused on a real cluster: ${why}. Change the test, or run it only in the simulator.`,
  )

export function requireOwnNamespace(namespace: string | undefined): void {
  if (namespace && namespace !== 'default')
    throw createGuardError(
      `The namespace "${namespace}"`,
      'a test has only its own namespace, which it calls "default", so manifests and commands must name that one or none',
    )
}

const ACCOUNT = `[Uu]ser "system:serviceaccount:default:${ACCOUNT_NAME}"`
const DEFINITION_DENIAL = new RegExp(`${ACCOUNT} cannot (?:create|patch|update) resource "customresourcedefinitions"`)
const DENIALS: readonly (readonly [pattern: RegExp, explanation: string])[] = [
  [new RegExp(`${POLICY_MESSAGE_PREFIX}(.*)`), 'it involves'],
  [new RegExp(`${ACCOUNT} (cannot .*)`), 'a test is confined to the objects in its namespace, and'],
  [new RegExp(`${ACCOUNT} .* not currently held:\\s*(.*)`), 'it grants rights that the test does not have, such as'],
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
  for (const [pattern, explanation] of DENIALS) {
    const detail = pattern.exec(unescaped)?.[1]
    if (detail !== undefined) throw createGuardError(what, `${explanation} ${detail}`)
  }
}
