/** Table rows for RBAC bindings and certificate resources. */

import { formatHumanDuration } from '#base/time/duration'
import type { certificates, rbac } from '#protocol/objects'
import { listFinalConditions } from '../validation/certificates/pod-certificates.ts'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

/** Returns the table cells of a RoleBinding or ClusterRoleBinding. */
export function printRoleBinding(
  { metadata, roleRef, subjects = [] }: rbac.RoleBinding,
  now: number,
): readonly TableCell[] {
  const formatSubjects = (kind: string): string =>
    subjects
      .filter((subject) => subject.kind === kind)
      .map(({ name, namespace }) => (kind === 'ServiceAccount' ? `${namespace ?? ''}/${name}` : name))
      .join(', ')
  return [
    metadata?.name ?? '',
    `${roleRef.kind}/${roleRef.name}`,
    formatAge(metadata?.creationTimestamp, now),
    formatSubjects('User'),
    formatSubjects('Group'),
    formatSubjects('ServiceAccount'),
  ]
}

type Request = certificates.CertificateSigningRequest
export const printCertificateSigningRequest = (
  { metadata, spec, status }: Request,
  now: number,
): readonly TableCell[] => [
  metadata?.name ?? '',
  formatAge(metadata?.creationTimestamp, now),
  spec.signerName || '<none>',
  spec.username ?? '',
  spec.expirationSeconds === undefined ? '<none>' : formatHumanDuration(spec.expirationSeconds * 1_000),
  formatCsrStatus(status),
]

function formatCsrStatus({
  conditions = [],
  certificate = '',
}: certificates.CertificateSigningRequestStatus = {}): string {
  const hasCondition = (type: string): boolean => conditions.some((condition) => condition.type === type)
  const approval = hasCondition('Denied') ? 'Denied' : hasCondition('Approved') ? 'Approved' : 'Pending'
  return [approval, ...(hasCondition('Failed') ? ['Failed'] : []), ...(certificate === '' ? [] : ['Issued'])].join(',')
}

export const printClusterTrustBundle = ({ metadata, spec }: certificates.ClusterTrustBundle): readonly TableCell[] => [
  metadata?.name ?? '',
  spec.signerName || '<none>',
]

export function printPodCertificateRequest(request: certificates.PodCertificateRequest): readonly TableCell[] {
  const { metadata, spec } = request
  const state = listFinalConditions(request)[0]?.type ?? 'Pending'
  return [metadata?.name ?? '', spec.podName, spec.serviceAccountName, spec.nodeName, spec.signerName, state]
}
