/** Renders the entries of the reference page of assumptions. */
import { readFileSync } from 'node:fs'
import { SIMULATION_GAPS, type SimulationGapId } from '#api/assumptions/features'
import { replaceSection } from './section.ts'

export const ASSUMPTIONS_PAGE = 'docs/reference/assumptions.md'

/** The sections of the page. A test checks that they contain every ID of the registry once. */
const SUBJECTS: Readonly<Record<string, readonly SimulationGapId[]>> = {
  'Images and containers': [
    'unknown-image',
    'unknown-program',
    'unknown-response',
    'undeclared-port',
    'web-server-port',
    'built-in-profile',
    'invalid-profile',
    'late-profile',
    'dependency-address',
    'unhealthy-dependency',
    'program-log',
    'program-signal',
    'image-user',
    'image-volume',
    'database-password',
    'server-start',
    'stored-password',
    'bind-address',
    'pull-credentials',
    'capabilities',
    'apparmor-profile',
    'seccomp-profile',
    'runtime-handler',
    'main-process-stdin',
    'shared-processes',
  ],
  'Shell scripts in containers': [
    'shell-syntax',
    'shell-limit',
    'network-client',
    'base-image',
    'image-file',
    'image-directory',
    'skipped-write',
    'process-environment',
    'tool-variant',
    'database-ping',
    'api-denied',
  ],
  'Your Node.js programs': [
    'program-entry',
    'skipped-command',
    'stand-in-limit',
    'program-warning',
    'program-shell',
    'dockerfile',
    'unused-dockerfile',
    'unsupported-call',
    'unrepeatable-program',
    'program-runtime',
    'program-cpu',
    'program-file',
    'binary-response',
    'ingress-keep-alive',
    'connection-reset',
    'grpc-probe',
    'missing-timeout',
  ],
  'Your manifests': [
    'placeholder',
    'inferred-add-on',
    'written-object',
    'supplied-setting',
    'missing-crd',
    'service-address',
    'encrypted-value',
    'working-tree',
    'unknown-value',
    'gitops-field',
    'gitops-wait',
    'chart-upgrade',
  ],
  'Kubernetes versions': ['dropped-field', 'stored-feature', 'newer-release', 'dump-release'],
  'Operators and your own machines': [
    'operator',
    'workload-operator',
    'config-reload',
    'async-action',
    'uncompiled-machine',
  ],
  'Autoscaling and resources': [
    'resource-metrics',
    'custom-metrics',
    'node-autoscaler',
    'request-cpu',
    'cpu-throttling',
    'oom-victim',
    'declared-load',
    'device-allocation',
    'critical-pod-admission',
    'later-schedule',
  ],
  'Ingress, Gateways and load balancers': [
    'ingress',
    'ingress-feature',
    'ingress-default',
    'ingress-size',
    'ingress-class',
    'ingress-path',
    'platform-gateway',
    'gateway-status',
    'shared-gateway',
    'route-kind',
    'tls-termination',
    'load-balancer',
    'load-balancer-controller',
    'load-balancer-annotation',
  ],
  Networking: [
    'network-policy',
    'vendor-policy',
    'unenforced-policy',
    'policy-peer',
    'policy-client',
    'external-host',
    'tls',
    'ip-family',
    'service-cidr',
  ],
  Storage: [
    'attached-volume',
    'remote-volume',
    'volume-data-source',
    'csi-driver',
    'storage-parameter',
    'tmpfs-limit',
    'volume-capacity',
    'file-ownership',
    'block-device',
    'single-pod-volume',
    'storage-capacity',
    'host-path',
    'nested-path',
    'unreachable-storage',
    'full-disk',
  ],
  'Webhooks and admission': [
    'admission-webhook',
    'conversion-webhook',
    'webhook-ca-bundle',
    'webhook-endpoint',
    'webhook-url',
    'converted-field-ownership',
    'converted-field-selector',
    'admission-scope',
    'audit',
    'validation-rule',
  ],
  'The API server and the control plane': [
    'apply-migration',
    'api-service',
    'node-authorizer',
    'certificate-request',
    'issued-credential',
    'bootstrap-repair',
    'api-warning',
    'api-path',
    'flow-control',
    'component-config',
    'system-pods',
    'rollback-annotation',
  ],
  'Faults and recovery': [
    'replaced-pod',
    'stale-controller',
    'full-disruption',
    'apiserver-liveness',
    'leader-handover',
  ],
}

/** Returns the page with a current entry for each assumption. The introduction is written by hand. */
export function renderAssumptionsReference(): string {
  const page = readFileSync(ASSUMPTIONS_PAGE, 'utf8')
  const sections = Object.entries(SUBJECTS).flatMap(([title, ids]) => [`## ${title}\n`, ...ids.map(renderEntry)])
  return replaceSection(page, 'machines/shared/api/assumptions/features.ts', sections.join('\n'))
}

/** Advice that only names a real cluster. The introduction of the page gives it once, for all such entries. */
const ONLY_REAL_CLUSTER = /^(Test|Confirm|Look for) [^.,]* on a real cluster\.$/

/**
 * Closing sentences that only say what follows if an assumption is wrong, such as "If nothing does, the real request
 * fails." A report needs them to say why the assumption matters. The page says that once, in its introduction.
 * A sentence with a name, a number or a quoted error has a fact of its own, and does not match.
 */
const CONSEQUENCES = [
  / (A real|The real|Real) [a-z ]*\bmay [a-z ]*\.$/,
  / (If|With|Without) (?=[^.]*\b(real|not)\b)[a-z ,]*\.$/,
  / On a real node (without|that lacks) [a-z ,]*\.$/,
]

function renderEntry(id: SimulationGapId): string {
  const { category, assumed, override } = SIMULATION_GAPS[id]
  const label = category === 'unmodelled' ? '**Unmodelled.** ' : ''
  const meaning = CONSEQUENCES.reduce<string>((text, sentence) => text.replace(sentence, ''), assumed)
  // The advice refers to the explanation, so the two form one paragraph.
  const advice = ONLY_REAL_CLUSTER.test(override) ? '' : `\n${override}`
  return `### ${id}\n\n${label}${meaning}${advice}\n`
}
