/** The real servers that were asked, and the simulated cluster that must answer each conversation alike. */
import type { FeatureGates } from '#api/versions/features'
import type { KubernetesVersion } from '#api/versions/releases'
import { allocateFromServiceCidrs, checkPodSecurity, collectWarnings, copyTopologyLabels } from './built-in.ts'
import { compileNewExpressions, evaluateExpressions } from './cel.ts'
import type { Conversation } from './conversation.ts'
import { mutateOtherRequests, mutatePods, validateMutatingPolicies } from './mutating-policies.ts'

interface Server {
  readonly release: string
  readonly featureGates: FeatureGates
  readonly conversations: Readonly<Partial<Record<KubernetesVersion, Readonly<Record<string, Conversation>>>>>
}

const EVERY_RELEASE = { compileNewExpressions, checkPodSecurity, collectWarnings }
const POD_FIELDS = { ImageVolume: true, UserNamespacesSupport: true, ProcMountType: true }

export const SERVERS: readonly Server[] = [
  { release: '1.32.3', featureGates: POD_FIELDS, conversations: { '1.32': EVERY_RELEASE } },
  {
    release: '1.33.4',
    featureGates: { ImageVolume: true, UserNamespacesPodSecurityStandards: true },
    conversations: { '1.33': EVERY_RELEASE },
  },
  {
    release: '1.34.3',
    featureGates: { ImageVolume: true, MutatingAdmissionPolicy: true, PodTopologyLabelsAdmission: true },
    conversations: {
      '1.34': { ...EVERY_RELEASE, allocateFromServiceCidrs, copyTopologyLabels },
      '1.36': { evaluateExpressions, validateMutatingPolicies, mutatePods, mutateOtherRequests },
    },
  },
]
