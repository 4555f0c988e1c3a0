/** The status of a usable ServiceCIDR (pkg/controller/servicecidrs and pkg/controlplane/controller/defaultservicecidr). */
import { formatRfc3339 } from '#base/time/time'
import type { ApiObject } from '#protocol/objects'

export function markServiceCidrReady(object: ApiObject, at: number): ApiObject {
  const message = `Kubernetes ${object.metadata.name === 'kubernetes' ? 'default ' : ''}Service CIDR is ready`
  const condition = { type: 'Ready', status: 'True', lastTransitionTime: formatRfc3339(at), reason: '', message }
  return { ...object, status: { conditions: [condition] } } as ApiObject
}
