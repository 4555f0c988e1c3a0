/** Generates a Job's selector from its UID (`generateSelector` in pkg/registry/batch/job). */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject, batch } from '#protocol/objects'
import type { RegistryStrategy } from './registry-strategy.ts'

interface Job extends ApiObject {
  readonly spec?: Partial<batch.JobSpec>
}

const UID_LABEL = 'batch.kubernetes.io/controller-uid'

export const jobStrategy: Partial<RegistryStrategy> = {
  prepareForCreate(object) {
    const job = object as Job
    const withStatus = { ...job, status: {} } as Job
    return job.spec?.manualSelector === true ? withStatus : generateSelector(withStatus)
  },
  /** A Job without labels defaults to those of its pod template (`SetDefaults_Job`). */
  applyReadDefaults(object) {
    const labels = (object as Job).spec?.template?.metadata?.labels
    if (labels === undefined || Object.keys(object.metadata.labels ?? {}).length > 0) return object
    return { ...object, metadata: { ...object.metadata, labels } }
  },
}

function generateSelector(job: Job): ApiObject {
  const { metadata, spec } = job
  const uid = metadata.uid ?? ''
  const generatedLabels = {
    'batch.kubernetes.io/job-name': metadata.name,
    'job-name': metadata.name,
    [UID_LABEL]: uid,
    'controller-uid': uid,
  }
  // User-supplied labels take precedence; validation reports any mismatch.
  const labels = { ...generatedLabels, ...spec?.template?.metadata?.labels }
  const { labels: jobLabels = {} } = metadata
  // Upstream defaulting makes a Job without labels share its template's map, so it gets the generated labels too.
  const templateLabels = spec?.template?.metadata?.labels
  const sharesLabels =
    templateLabels !== undefined && (Object.keys(jobLabels).length === 0 || deepEqual(jobLabels, templateLabels))
  return {
    ...job,
    metadata: sharesLabels ? { ...metadata, labels } : metadata,
    spec: {
      ...spec,
      selector: { ...spec?.selector, matchLabels: { ...spec?.selector?.matchLabels, [UID_LABEL]: uid } },
      template: { ...spec?.template, metadata: { ...spec?.template?.metadata, labels } },
    },
  } as ApiObject
}
