/** The rule for rejected updates. Objects that hold data get their own advice, because recreating them can lose it. */

import { listMutableStatefulSetFields } from '#api/validation/apps/stateful-sets'
import { getId } from '#cluster-core/queries/pod-templates'
import { listFieldChanges } from '#inspection/field-changes'
import type { ApiObject } from '#protocol/objects'
import { getInput, type Observation } from '../observation/observation.ts'
import { findStored } from '../queries/objects.ts'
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

/** Lists the changed fields that may be why the update was rejected. It compares stored objects, which have defaults. */
function listChangedFields(observation: Observation, object: ApiObject): string[] {
  const [before, after] = [observation.before, getInput(observation)].map(({ cluster }) => findStored(cluster, object))
  // Each version is installed on its own cluster, so the bindings of claims and volumes differ anyway.
  const ignored =
    object.kind === 'StatefulSet'
      ? listMutableStatefulSetFields(observation.after.profile.features)
      : ['volumeName', 'claimRef']
  return listFieldChanges(before, after)
    .map(({ path }) => path)
    .filter((path) => path.startsWith('spec.') && !ignored.includes(path.split('.')[1] ?? ''))
}

export const updateRejected = defineRule({
  id: 'rejected',
  summary: 'The API server rejects an object when it is applied over the running one.',
  severity: 'error',
  detect: (observation) =>
    listHarmOf(observation, 'rejection').map((harm) => {
      const object = getInput(observation).objects.find((each) => getId(each) === harm.object)
      const advice = object && ADVICE_BY_KIND[object.kind]
      if (object === undefined || advice === undefined) return { harm }
      const fields = listChangedFields(observation, object)
      const changes = fields.slice(0, 3).join(', ') + (fields.length > 3 ? ' and other fields' : '')
      const changesClaims = fields.some((path) => path.startsWith('spec.volumeClaimTemplates'))
      return {
        harm,
        evidence: fields.length > 0 ? [`The upgrade changes ${changes}`, ...harm.evidence] : harm.evidence,
        fix: ['Correct what the error names.', advice, ...(changesClaims ? [CLAIM_TEMPLATE_ADVICE] : [])].join(' '),
      }
    }),
  fix: 'Correct what the error names. To change an immutable field, give the object a new name, or delete it first.',
})
