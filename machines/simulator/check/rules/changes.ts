/** Rules that compare the manifests with their previous version, for mistakes that the simulation would not show. */

import { getId } from '#cluster-core/queries/pod-templates'
import { describeSetting } from '#cluster-core/queries/settings'
import { getManifestId } from '#manifests/source-position'
import { describeMissingReference } from '../change/base-evidence.ts'
import { listEmptiedMounts, listLostSettings } from '../change/setting-changes.ts'
import { defineRule, findBadReferences } from './rule.ts'

export const settingLost = defineRule({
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

export const mountLosesData = defineRule({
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

export const newUndefinedReference = defineRule({
  id: 'new-reference',
  summary: 'The change refers to an object, key or node label that nothing provides, and that the base does not lack.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect: (observation) =>
    (observation.before.newReferences ?? []).map((reference) => ({
      property: 'config-follows' as const,
      object: getManifestId(reference.neededBy),
      detail: describeMissingReference(reference),
      message: `it needs ${describeMissingReference(reference)}, which nothing in the input provides`,
      evidence: [
        'The base defines it, or does not need it',
        ...(reference.nearest ? [`The nearest known name is ${reference.nearest}`] : []),
      ],
      assumption: 'The referenced object, key or label exists in your cluster, so the check used a placeholder.',
    })),
  fix: 'Correct the name, or create the object, key or label before the release.',
})

export const referenceToDeletedObject = defineRule({
  id: 'deleted-reference',
  summary: 'A field of a custom resource or an ExternalName Service no longer leads to an object of the input.',
  severity: 'warning',
  detect: (observation) => findBadReferences(observation, 'deleted-reference'),
  fix: 'Keep the object, or update the reference. If it is now created elsewhere, suppress this finding.',
})

export const portNoLongerServed = defineRule({
  id: 'no-longer-served',
  summary: 'A Service port that answered in the base is still declared, but no longer answers.',
  severity: 'warning',
  detect: (observation) => findBadReferences(observation, 'no-longer-served'),
  fix: 'Keep a ready pod behind the Service and allow its clients in NetworkPolicies, or remove the Service too.',
})
