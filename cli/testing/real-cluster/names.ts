/** The names and labels that a run uses on a real cluster. */
import { CLIENT_POD_LABEL } from '#runtime/cluster/real-connection/connection'

/** `kube-system` must have this label, with the value `true`. */
export const DISPOSABLE_LABEL = 'kube-orrery/disposable'
/** Marks the namespace of a run. */
export const RUN_LABEL = 'kube-orrery/run'
/** The name of the test's ServiceAccount, and of its Role and RoleBinding. */
export const ACCOUNT_NAME = 'kube-orrery'
/** Starts each message of the admission policy. */
export const POLICY_MESSAGE_PREFIX = 'kube-orrery refuses '
/** The label of the client pod also hides the other objects that are not the test's. */
export const HIDDEN_LABELS = { [CLIENT_POD_LABEL]: 'sandbox' }

/** Returns a label selector that also leaves out the hidden objects, unless it asks for them. */
export function excludeHidden(selector?: string): string {
  if (selector?.includes(CLIENT_POD_LABEL)) return selector
  return [selector, `!${CLIENT_POD_LABEL}`].filter(Boolean).join(',')
}
