/** APIServices (apiregistration.k8s.io/v1), which register the API groups of aggregated servers. */
import type { ApiObject } from '#protocol/objects'

export const API_SERVICE_RESOURCE = 'apiservices.apiregistration.k8s.io'

export interface ApiServiceCondition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
  readonly lastTransitionTime?: string
}
export interface RegisteredApiService extends ApiObject {
  readonly spec?: {
    readonly group?: string
    readonly version?: string
    /** Absent for a group that the API server itself serves. */
    readonly service?: { readonly namespace: string; readonly name: string; readonly port?: number }
  }
  readonly status?: { readonly conditions?: readonly ApiServiceCondition[] }
}

export const findAvailableCondition = ({ status }: RegisteredApiService): ApiServiceCondition | undefined =>
  status?.conditions?.find(({ type }) => type === 'Available')

export const isRemoteApiService = ({ spec }: RegisteredApiService): boolean => spec?.service !== undefined

/** Returns the sorted `group/version` names for which discovery fails. */
export const listUnavailableGroupVersions = (apiServices: readonly RegisteredApiService[]): readonly string[] =>
  apiServices
    .filter((each) => isRemoteApiService(each) && findAvailableCondition(each)?.status !== 'True')
    .map(({ spec }) => `${spec?.group}/${spec?.version}`)
    .sort()
