/** Rules for the hooks of Helm and Argo CD. */

import {
  hasSyncOption,
  isArgoHook,
  isHelmHook,
  isLeftOverAfterSuccess,
  listHookEvents,
  runsToCompletion,
} from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { Job } from '#protocol/objects'
import { defineLintRule } from '../rule.ts'

/** Whether an upgrade finds the object that an earlier run of the hook has created. */
function meetsEarlierRun(hook: LocatedManifest): boolean {
  const { object, source } = hook
  const runsAgain = listHookEvents(hook).some((event) => ['pre-upgrade', 'post-upgrade'].includes(event))
  // The output of `helm template` does not show whether the next revision has the same name.
  const mayVary = source?.variesByRevision || (isHelmHook(hook) && source?.chart === undefined)
  const keepsName = object.metadata.name !== undefined && !mayVary
  const isRecreated =
    isArgoHook(hook) && ['Force=true', 'Replace=true'].every((each) => hasSyncOption(object.metadata.annotations, each))
  const expires = object.kind === 'Job' && typeof (object as Job).spec?.ttlSecondsAfterFinished === 'number'
  return runsAgain && keepsName && !expires && !isRecreated && isLeftOverAfterSuccess(hook)
}

/** Helm 3 creates a hook, whereas Helm 4 and Argo CD apply it. That harms only a Job or a Pod, which has already ended. */
function describeNextRun(hook: LocatedManifest): string | undefined {
  const applied = 'does not run it again, and fails if its pod spec has changed'
  if (isArgoHook(hook)) return runsToCompletion(hook) ? `the next sync with the same hook name ${applied}` : undefined
  const created = 'a later upgrade with the same hook name fails in Helm 3 with "already exists"'
  if (runsToCompletion(hook)) return `${created}. Helm 4 ${applied}`
  return hook.serverSide ? undefined : created
}

export const leftoverHook = defineLintRule({
  id: 'leftover-hook',
  summary:
    'The delete policy of a hook keeps its object after a success, and does not replace it. The next upgrade then fails, or does not run the hook.',
  severity: 'warning',
  detect: ({ manifests }) =>
    manifests.filter(meetsEarlierRun).flatMap((hook) => {
      const outcome = describeNextRun(hook)
      if (outcome === undefined) return []
      return {
        object: getManifestId(hook),
        message: `the hook stays after it has succeeded, so ${outcome}`,
        evidence: [
          'Its delete policy deletes it neither after a success nor before the next run',
          'A version or an image tag in the name of a hook helps only in a release that changes that version or tag',
        ],
        fix: isArgoHook(hook) ? 'Add BeforeHookCreation to its argocd.argoproj.io/hook-delete-policy.' : undefined,
      }
    }),
  fix: 'Add before-hook-creation to its helm.sh/hook-delete-policy.',
})
