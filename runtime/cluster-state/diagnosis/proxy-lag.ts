/** Recognizes a request that has failed because the rules of a node were behind the API. */
import { formatObjectId } from '#api/assumptions/assumption'
import type { RequestFailure } from '#machines/container/network/types'
import type { ApiObject, Service } from '#protocol/objects'
import { isProxied } from '#protocol/proxy-endpoints'
import type { DiagnosisReader } from './blocker.ts'
import { diagnoseService, listEndpointSlices } from './workloads.ts'

export const PROXY_LAG_HINT =
  'the request was sent before kube-proxy had updated its rules, which can happen right after a wait returns'

/** Whether the request has found no endpoint of the Service, or not even its address, in the rules of a node. */
export function lacksProxyRule(failure: RequestFailure, { metadata, spec }: Service): boolean {
  const { missingRule } = failure
  const { hop } = failure.dependency ?? failure
  if (missingRule === undefined || hop !== 'service' || failure.faultId !== undefined) return false
  if (missingRule.kind === 'service-ip') return missingRule.ip === spec.clusterIP
  return failure.object === formatObjectId('Service', metadata)
}

/** Finds the Service for which the request has found no rule, if nothing is wrong with that Service in the API. */
export function findUnsyncedService(reader: DiagnosisReader, failure: RequestFailure): Service | undefined {
  const service = reader.list('services').find((each) => lacksProxyRule(failure, each))
  if (service === undefined || !isProxied(service)) return undefined
  // kube-proxy never sees a slice with this label, however long the request waits.
  const isHidden = ({ metadata }: ApiObject) => metadata.labels?.['service.kubernetes.io/headless'] !== undefined
  const slices = listEndpointSlices(reader, service).filter(({ endpoints }) => endpoints?.length)
  if (slices.length > 0 && slices.every(isHidden)) return undefined
  return diagnoseService(reader, service).every(({ reason }) => reason === 'EndpointsPending') ? service : undefined
}
