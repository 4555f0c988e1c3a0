/** Test helpers for the Pod Security checks. */

import { resolveFeatures } from '#api/versions/features'
import { parsePodSecurityLabels } from '#machines/control-plane/kube-apiserver/admission/pod-security/levels'
import {
  findPodSecurityViolations,
  formatPodSecurityViolations,
} from '#machines/control-plane/kube-apiserver/admission/pod-security/standards'

const FEATURES = resolveFeatures({ kubernetesVersion: '1.32' })

/** Returns the formatted violations of a Pod spec, which by default has one container named `c`. */
export function checkPodSecurity(
  level: string,
  spec: object,
  version = 'latest',
  annotations = {},
  features = FEATURES,
): string {
  const labels = { 'pod-security.kubernetes.io/enforce': level, 'pod-security.kubernetes.io/enforce-version': version }
  const pod = { metadata: { annotations }, spec: { containers: [{ name: 'c' }], ...spec } }
  return formatPodSecurityViolations(
    findPodSecurityViolations(pod as never, parsePodSecurityLabels(labels).enforce, features),
  )
}
export const containerWithSecurityContext = (name: string, securityContext: object) => ({ name, securityContext })
