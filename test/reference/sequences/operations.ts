/** Builds operations. A sequence's main objects are all named `a`, and select the pods with the label `app: a`. */
import type { Kind } from './kinds.ts'
import type { Body, DeleteOperation, NameOrIndex, Operation, WriteOperation } from './types.ts'

export const LABELS = { app: 'a' }
export const SELECTOR = { matchLabels: LABELS }
/** The finalizer that `unfinalize` removes. */
export const FINALIZER = 'example.com/hold'
export const TAINT = { key: 'k', value: 'v' }
export const CSI_DRIVER = 'example.com'

export const WAIT: Operation = { do: 'wait' }
export const RESUME_KUBELET: Operation = { do: 'kubelet', starts: true, stops: true }

export const create = (kind: Kind, name: string, body: Body = {}): WriteOperation => ({
  do: 'create',
  kind,
  name,
  body,
})
export const apply = (kind: Kind, name: string, body: Body): WriteOperation => ({ do: 'apply', kind, name, body })
export const patch = (kind: Kind, name: NameOrIndex, body: Body): WriteOperation => ({ do: 'patch', kind, name, body })
export const patchSpec = (kind: Kind, name: NameOrIndex, spec: object): WriteOperation => patch(kind, name, { spec })
export const label = (kind: Kind, name: NameOrIndex, labels: object): WriteOperation =>
  patch(kind, name, { metadata: { labels } })
export const evict = (name: NameOrIndex): Operation => ({ do: 'evict', name })

export function remove(kind: Kind, name: NameOrIndex, policy?: DeleteOperation['policy']): DeleteOperation {
  return { do: 'delete', kind, name, policy }
}

export function addFinalizer(kind: 'pod' | 'cm', name: NameOrIndex): Operation {
  return { ...patch(kind, name, { metadata: { finalizers: [FINALIZER] } }), type: 'strategic' }
}

export function patchContainer(kind: Kind, name: NameOrIndex, fields: object): WriteOperation {
  const spec = { containers: [{ name: 'c', ...fields }] }
  return { ...patchSpec(kind, name, kind === 'pod' ? spec : { template: { spec } }), type: 'strategic' }
}
