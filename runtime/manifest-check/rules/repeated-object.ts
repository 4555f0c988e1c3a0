/** Finds the objects that a Helm chart renders more than once. Loading has already refused copies that differ. */

import { listRepeatedObjects } from '#manifests/duplicates'
import { defineRule } from './rule.ts'

export const repeatedObject = defineRule({
  id: 'repeated-object',
  summary:
    'A Helm chart renders identical copies of an object. Helm 4 installs such a chart, but Helm 3 fails. Both versions run a repeated hook once for each copy.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect: ({ before }) =>
    listRepeatedObjects(before.manifests).map(({ object, warning }) => ({
      property: 'config-follows' as const,
      object,
      message: warning,
      evidence: ['The copies are identical'],
    })),
  fix: 'Render the object only once, for example by moving it out of a `range` loop.',
})
