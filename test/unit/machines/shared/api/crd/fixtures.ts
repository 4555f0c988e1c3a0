/** CRD fixtures. */
import type { CrdCondition, CrdNames, CustomResourceDefinition } from '#api/crd/crd'

export const WIDGET_NAMES: CrdNames = { plural: 'widgets', singular: 'widget', kind: 'Widget', listKind: 'WidgetList' }
type Status = NonNullable<CustomResourceDefinition['status']>

export const makeCrd = (
  spec: Partial<CustomResourceDefinition['spec']> = {},
  status?: Status,
  metadata: Partial<CustomResourceDefinition['metadata']> = {},
): CustomResourceDefinition => {
  const { names = WIDGET_NAMES, group = 'example.com' } = spec
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${names.plural}.${group}`, resourceVersion: '1', ...metadata },
    spec: { scope: 'Namespaced', versions: [{ name: 'v1', served: true, storage: true }], ...spec, group, names },
    ...(status === undefined ? {} : { status }),
  }
}
export const makeCrdCondition = (
  type: CrdCondition['type'],
  status: CrdCondition['status'],
  reason = '',
): CrdCondition => ({
  type,
  status,
  lastTransitionTime: '1970-01-01T00:00:00Z',
  reason,
  message: '',
})
/** Returns a CRD status with NamesAccepted set to True, followed by any extra conditions. */
export const makeAcceptedCrdStatus = (names = WIDGET_NAMES, ...extraConditions: readonly CrdCondition[]): Status => ({
  acceptedNames: names,
  conditions: [makeCrdCondition('NamesAccepted', 'True'), ...extraConditions],
})
export const ESTABLISHED_CONDITION = makeCrdCondition('Established', 'True')
