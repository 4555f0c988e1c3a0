/** Rules that compare the manifests with their previous version, for mistakes that the simulation would not show. */

import { getManifestId } from '#manifests/source-position'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { describeSetting } from '#runtime/cluster-state/queries/settings'
import { describeMissingReference } from '../change/base-evidence.ts'
import { listEmptiedMounts, listLostSettings } from '../change/setting-changes.ts'
import { defineRule, findBadReferences } from './rule.ts'

export const settingLost = defineRule({
  id: 'setting-lost',
  summary:
    'After the change, an environment variable, argument or file that a container used to get is missing or empty.',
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
          ? 'The setting had a value before the change, and no new setting has that value'
          : `Its value is now in ${similarName}, which may be a typo`,
      ],
      assumption: 'The application still needs this setting.',
    })),
  fix: 'Restore the setting, unless the application no longer reads it or its default is right.',
})

export const mountLosesData = defineRule({
  id: 'empty-disk',
  summary:
    'After the change, a container no longer finds its data, because the path where it was stored is no longer on the same PersistentVolumeClaim or subPath.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect: (observation) =>
    listEmptiedMounts(observation.before).map(({ before, after, path, from, to }) => ({
      property: 'completes' as const,
      object: getId(after.workload),
      detail: path,
      message: `${path} was on ${from}, and is now on ${to}, which lacks that data`,
      evidence: [`Container ${before.container.name} of ${getId(before.workload)} mounted it before the change`],
      assumption: 'The application still needs the data at this path.',
    })),
  fix: 'Mount the old claim with the same path and subPath, or copy its data before the new pods start.',
})

export const newUndefinedReference = defineRule({
  id: 'new-reference',
  summary:
    'After the change, a workload needs an object, key or node label that your manifests do not provide. Before the change, it was provided or not needed.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect: (observation) =>
    (observation.before.newReferences ?? []).map((reference) => ({
      property: 'config-follows' as const,
      object: getManifestId(reference.neededBy),
      detail: describeMissingReference(reference),
      message: `it needs ${describeMissingReference(reference)}, which nothing in your manifests provides`,
      evidence: [
        'Before the change, it was defined or not needed',
        ...(reference.nearest ? [`The nearest known name is ${reference.nearest}`] : []),
      ],
      assumption: 'The referenced object, key or label exists in your cluster, so the check used a placeholder.',
    })),
  fix: 'Correct the name, or create the object, key or label before the release.',
})

export const referenceToDeletedObject = defineRule({
  id: 'deleted-reference',
  summary:
    'After the change, a name or address in a custom resource or an ExternalName Service no longer matches any object in your manifests.',
  severity: 'warning',
  detect: (observation) => findBadReferences(observation, 'deleted-reference'),
  fix: 'Keep the object, or update the reference. If it is now created elsewhere, suppress this finding.',
})

export const portNoLongerServed = defineRule({
  id: 'no-longer-served',
  summary: 'A Service port that answered requests before the change is still declared, but no longer answers.',
  severity: 'warning',
  detect: (observation) => findBadReferences(observation, 'no-longer-served'),
  fix: 'Keep a ready pod behind the Service and allow its clients in NetworkPolicies, or remove the Service too.',
})
