/** The rule for rejected updates. Objects that hold data get their own advice, because recreating them can lose it. */

import { formatFieldPaths } from '#base/collections/field-changes'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { describeRefusedChange } from '../change/refused-change.ts'
import { getInput } from '../observation/observation.ts'
import { defineRule, listHarmOf } from './rule.ts'

const ADVICE_BY_KIND: Readonly<Record<string, string>> = {
  StatefulSet:
    'To change an immutable field, delete the StatefulSet with --cascade=orphan, which keeps its pods and claims, and apply it again under the same name.',
  PersistentVolumeClaim:
    'A bound claim can grow if its StorageClass has allowVolumeExpansion. To change an immutable field, create a second claim and copy the data: deleting the claim can delete its volume.',
  PersistentVolume:
    'To change an immutable field, set persistentVolumeReclaimPolicy: Retain before you recreate the volume and its claim, so that the data is kept.',
  CustomResourceDefinition: 'Deleting the definition deletes every object of its kind, so back those up first.',
}
const CLAIM_TEMPLATE_ADVICE =
  'Existing claims do not follow the template: to enlarge them, patch each PersistentVolumeClaim, which needs allowVolumeExpansion in its StorageClass.'

export const updateRejected = defineRule({
  id: 'rejected',
  summary:
    'The API server rejects the update of an existing object, for example because an immutable field has changed.',
  severity: 'error',
  detect: (observation) =>
    listHarmOf(observation, 'rejection').map((harm) => {
      const object = getInput(observation).objects.find((each) => getId(each) === harm.object)
      const advice = object && ADVICE_BY_KIND[object.kind]
      const { fields } = harm
      const detail = describeRefusedChange(observation, harm.object, fields)
      if (advice === undefined) return { harm, detail }
      const changes = formatFieldPaths(fields)
      const changesClaims = fields.some((path) => path.startsWith('spec.volumeClaimTemplates'))
      return {
        harm,
        detail,
        evidence: fields.length > 0 ? [`The upgrade changes ${changes}`, ...harm.evidence] : harm.evidence,
        fix: ['Correct what the error names.', advice, ...(changesClaims ? [CLAIM_TEMPLATE_ADVICE] : [])].join(' '),
      }
    }),
  fix: 'Correct what the error names. To change an immutable field, give the object a new name, or delete it first.',
})
