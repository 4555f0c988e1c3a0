/** API server warnings for delete requests (`Delete` in pkg/registry/batch/job/storage). */
import type { ApiRequest } from '#protocol/api'

/** Warns when a Job is deleted without a `propagationPolicy`, because batch/v1 orphans its Pods by default. */
export const getDeletionWarnings = ({ resource, options }: ApiRequest): readonly string[] =>
  resource === 'jobs.batch' && options?.propagationPolicy === undefined ? [PODS_PRESERVED_WARNING] : []

const PODS_PRESERVED_WARNING =
  'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning'
