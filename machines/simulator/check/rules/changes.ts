/** Rules that compare the manifests with their previous version, for mistakes that the simulation would not show. */

import { getManifestId } from '#manifests/source-position'
import { describeMissingReference } from '../change/base-evidence.ts'
import { listEmptiedMounts, listLostSettings } from '../change/setting-changes.ts'
import { listFacts } from '../observation/facts.ts'
import type { Observation } from '../observation/observation.ts'
import { findDependencies } from '../queries/dependencies.ts'
import { getId } from '../queries/objects.ts'
import { describeSetting } from '../queries/settings.ts'
import { type Detection, defineRule } from './rule.ts'

const settingLost = defineRule({
  id: 'setting-lost',
  summary: 'A container no longer gets a variable, argument or file that it has in the base, or gets it empty.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect: (observation) =>
    listLostSettings(observation.before).map(({ workload, container, setting, isEmptied, similarName }) => ({
      property: 'config-follows' as const,
      object: getId(workload),
      detail: setting.name,
      message: `container ${container.name} ${isEmptied ? 'now gets an empty' : 'no longer gets the'} ${describeSetting(setting)}`,
      evidence: [
        similarName === undefined
          ? 'The setting has a value in the base, and no new setting has that value'
          : `Its value is now in ${similarName}, which may be a typo`,
      ],
      assumption: 'The program still needs this setting.',
    })),
  fix: 'Restore the setting, unless the program no longer reads it or its default is right.',
})

const mountLosesData = defineRule({
  id: 'empty-disk',
  summary:
    'After the change, a container path no longer holds the data that was stored there on a PersistentVolumeClaim.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect: (observation) =>
    listEmptiedMounts(observation.before).map(({ before, after, path, from, to }) => ({
      property: 'completes' as const,
      object: getId(after.workload),
      detail: path,
      message: `${path} was on ${from}, and is now on ${to}, which lacks that data`,
      evidence: [`Container ${before.container.name} of ${getId(before.workload)} mounts it in the base`],
      assumption: 'The program still needs the data at this path.',
    })),
  fix: 'Mount the old claim with the same path and subPath, or copy its data before the new pods start.',
})

/** Lists the references that only the new version has, and for which placeholders were created. */
const listNewReferences = (observation: Observation) =>
  (observation.before.newReferences ?? []).map((reference) => ({
    ...reference,
    property: 'config-follows' as const,
    object: getManifestId(reference.neededBy),
    detail: describeMissingReference(reference),
  }))

const newUndefinedReference = defineRule({
  id: 'new-reference',
  summary: 'The change refers to an object, key or node label that the base does not need and nothing provides.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect: (observation) =>
    listNewReferences(observation)
      .filter(({ isDeleted }) => !isDeleted)
      .map((reference) => ({
        ...reference,
        message: `the change makes it need ${reference.detail}, which nothing in the input provides`,
        evidence: [
          'The base does not have this reference',
          ...(reference.nearest ? [`The nearest known name is ${reference.nearest}`] : []),
        ],
        assumption: 'The referenced object, key or label exists in your cluster, so the check used a placeholder.',
      })),
  fix: 'Correct the name, or create the object, key or label before the release.',
})

/** Finds the workloads whose configuration still refers to a Service that the change removes. */
function findDeletedServices(observation: Observation): Detection[] {
  const { cluster, change, workloads } = observation.before
  const kept = cluster.get('services').map(getId)
  const removed = change?.base?.cluster.get('services').filter((each) => !kept.includes(getId(each))) ?? []
  if (removed.length === 0) return []
  const failures = listFacts(observation, 'unreachable-dependency')
  return workloads.flatMap((workload) =>
    findDependencies(cluster, workload, removed).flatMap(({ service, origin }): Detection | [] => {
      const isReported = failures.some((each) => each.workload.id === workload.id && each.origin === origin)
      if (service === undefined || isReported) return []
      return {
        property: 'config-follows',
        object: workload.id,
        detail: getId(service),
        message: `${origin} still names ${getId(service)}, which the change removes`,
        evidence: ['The base defines the object, and the input does not'],
        assumption: 'The program connects to this address, and no Service outside the input provides the address.',
      }
    }),
  )
}

const referenceToDeletedObject = defineRule({
  id: 'deleted-reference',
  summary: 'The change removes an object that a workload still refers to.',
  severity: 'error',
  onlyInitialDeployment: true,
  detect: (observation): Detection[] => [
    ...findDeletedServices(observation),
    ...listNewReferences(observation)
      .filter(({ isDeleted }) => isDeleted)
      .map((reference) => ({
        ...reference,
        message: `it still needs ${reference.detail}, which the change removes`,
        evidence: ['The base defines the object, and the input does not'],
      })),
  ],
  fix: 'Keep the object, or remove the reference. If it is now created elsewhere, suppress this finding.',
})

export const CHANGE_RULES = [settingLost, mountLosesData, newUndefinedReference, referenceToDeletedObject]
