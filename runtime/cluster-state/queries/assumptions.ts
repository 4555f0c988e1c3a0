/** Reads, merges and formats the assumptions of a cluster. */

import { wrapWords } from '#actor-model/base/wrap-words'
import { MAX_DIAGNOSTIC_NOTES_PER_TOPIC } from '#actor-model/contract'
import { UsageError } from '#actor-model/options/usage-error'
import type { SimulationGapOccurrence, SimulatorAssumption } from '#api/assumptions/assumption'
import { mergeSimulatorAssumptions } from '#api/assumptions/assumption'
import { CPU_AUTOSCALER_TOPIC } from '#api/assumptions/cpu-autoscalers'
import { SIMULATION_GAPS, type SimulationGapId } from '#api/assumptions/features'
import { OPERATED_KINDS } from '#api/assumptions/operated-kinds'
import { findGateSpec, isEnabledByDefault, resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { DEFAULT_KUBERNETES_VERSION, isAtLeast } from '#api/versions/releases'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { GATEWAY_API_RESOURCES } from '#machines/addons/ingress/gateways/gateway-api'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { getCloudProvider } from '../options/cloud-options.ts'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { detectGatedFieldsInDump, detectOtherDumpRelease, getNodesFromClusterDump } from '../topology/dump.ts'
import { parseStaticPod } from '../topology/static-pods.ts'
import { isProvided } from './provided-objects.ts'

/** Thrown when the cluster meets a feature that is not simulated, if the cluster option `unmodelled` is `'error'`. */
export class UnmodelledFeatureError extends UsageError {
  override readonly name = 'UnmodelledFeatureError'
  /** The assumptions of category `unmodelled`. */
  readonly assumptions: readonly SimulatorAssumption[]

  constructor(assumptions: readonly SimulatorAssumption[]) {
    super(
      ['The result depends on features that are not modelled:', ...formatSimulatorAssumptions(assumptions)].join('\n'),
    )
    this.assumptions = assumptions
  }
}

/** Lists the recorded assumptions in the order of the feature registry, then by object and field. */
export const listSimulatorAssumptions = ({ notes }: Pick<ActorSystem, 'notes'>): readonly SimulatorAssumption[] =>
  Object.entries(SIMULATION_GAPS)
    .flatMap(([id, feature]) => {
      const uses = (notes.get(id)?.values() ?? []) as readonly SimulationGapOccurrence[]
      return uses.map((use) => ({ ...use, ...feature }))
    })
    .filter(({ feature, object }) => feature !== 'request-cpu' || notes.get(CPU_AUTOSCALER_TOPIC)?.has(object))

/** Lists the assumptions that follow from the cluster's options: the release, feature gates, a dump and static pods. */
const listOptionAssumptions = memoizeByIdentity((options: ResolvedClusterOptions): readonly SimulatorAssumption[] => {
  const { objects, staticPods } = options
  const features = resolveFeatures(options)
  const uses = [
    ...detectNewerRelease(options),
    ...detectStoredGates(options),
    ...detectInferredAddOns(options),
    ...detectOtherDumpRelease(objects, features.release),
    ...(getNodesFromClusterDump(objects).size > 0 ? detectGatedFieldsInDump(objects, getApiProfile(features)) : []),
    ...Object.entries(staticPods).flatMap(([node, manifests]) =>
      manifests.flatMap((manifest) => parseStaticPod(manifest, node, features).gatedFields),
    ),
  ]
  return uses.map(toSimulatorAssumption)
})

export const toSimulatorAssumption = (use: SimulationGapOccurrence): SimulatorAssumption => ({
  ...use,
  ...SIMULATION_GAPS[use.feature],
})

/** A later option may have turned an inferred add-on off again. */
const detectInferredAddOns = (options: ResolvedClusterOptions): readonly SimulationGapOccurrence[] =>
  (['ingress', 'metricsServer'] as const).flatMap((name) => {
    const object = options.inferredAddOns?.[name]
    if (object === undefined || !options[name]) return []
    return { feature: 'inferred-add-on', object, field: 'kind', detail: `${name}: true` }
  })

/** Reports a release that is newer than the default one. */
const detectNewerRelease = ({ kubernetesVersion }: ResolvedClusterOptions): readonly SimulationGapOccurrence[] =>
  isAtLeast(DEFAULT_KUBERNETES_VERSION, kubernetesVersion)
    ? []
    : [{ feature: 'newer-release', object: 'Cluster', field: 'kubernetesVersion', detail: kubernetesVersion }]

/** Finds the gates that the options change although the simulation does not follow them. */
const detectStoredGates = ({
  kubernetesVersion,
  featureGates,
}: ResolvedClusterOptions): readonly SimulationGapOccurrence[] =>
  Object.entries(featureGates).flatMap(([gate, value]) => {
    const spec = findGateSpec(gate) ?? {}
    if (spec.modelled || value === isEnabledByDefault(kubernetesVersion, spec)) return []
    return [{ feature: 'stored-feature', object: 'Cluster', field: `featureGates.${gate}` }]
  })

export const hasControllerForCrd = (controllers: ResolvedClusterOptions['controllers'], crdId: string): boolean =>
  controllers.some(
    ({ descriptor }) => 'resource' in descriptor && crdId === `CustomResourceDefinition/${String(descriptor.resource)}`,
  )

const hasControllerForOperatedObject = (controllers: ResolvedClusterOptions['controllers'], id: string): boolean =>
  OPERATED_KINDS.some(
    ({ kind, resource }) =>
      id.startsWith(`${kind}/`) && hasControllerForCrd(controllers, `CustomResourceDefinition/${resource}`),
  )

const isGatewayApiCrd = (id: string): boolean =>
  GATEWAY_API_RESOURCES.some((resource) => id === `CustomResourceDefinition/${resource}`)

/** The API server records these features without knowing that an option installs the component for them. */
const isModelledWithOptions = (
  { feature, object }: SimulationGapOccurrence,
  { ingress, cloud, cni, metricsServer, controllers, systemPods }: ResolvedClusterOptions,
): boolean =>
  (feature === 'operator' && hasControllerForCrd(controllers, object)) ||
  (feature === 'operator' && ingress && isGatewayApiCrd(object)) ||
  (feature === 'workload-operator' && hasControllerForOperatedObject(controllers, object)) ||
  (feature === 'resource-metrics' && metricsServer) ||
  // Without metrics-server, `resource-metrics` covers it.
  (feature === 'request-cpu' && !metricsServer) ||
  (feature === 'system-pods' && systemPods) ||
  (feature === 'ingress' && ingress !== false) ||
  (feature === 'load-balancer' && getCloudProvider({ cloud })?.ensureLoadBalancer !== undefined) ||
  // Without a cloud, `load-balancer` covers these two. A user's provider reads its own annotations.
  (feature === 'load-balancer-controller' && cloud === undefined) ||
  (feature === 'load-balancer-annotation' && typeof cloud !== 'string') ||
  (feature === 'network-policy' && cni !== 'flannel')

/** Whether an assumption says that no controller gives an Ingress or a Service its external address. */
export const isMissingAddress = ({ feature }: SimulationGapOccurrence): boolean =>
  feature === 'ingress' || feature === 'load-balancer' || feature === 'load-balancer-controller'

export const isUnmodelledBehaviour = ({ category }: SimulatorAssumption): boolean => category === 'unmodelled'

/**
 * Whether a passing test prints the assumption. Most guesses are left out, but the delays and retries that the
 * simulator assumes of a route's controller may be the only reason for the pass.
 */
export const isShownOnPass = (assumption: SimulatorAssumption): boolean =>
  isUnmodelledBehaviour(assumption) || ['ingress-class', 'ingress-default'].includes(assumption.feature)

export const formatSimulationGapOccurrence = ({ object, field, detail }: SimulationGapOccurrence): string =>
  `${object} ${field}${detail === undefined ? '' : ` (${detail})`}`

const EXAMPLES_PER_FEATURE = 3
const TEXT_COLUMNS = 116

/** Wraps a text of the registry, with a deeper indent after the first line. Code in backticks stays on one line. */
function formatParagraph(firstIndent: string, text: string): string[] {
  const unbreakable = text.replaceAll(/`[^`]*`/g, (code) => code.replaceAll(' ', '\0'))
  return wrapWords(unbreakable, TEXT_COLUMNS).map(
    (line, i) => (i === 0 ? firstIndent : '    ') + line.replaceAll('\0', ' '),
  )
}

/** Labels the advice of an assumption. The registry has it as a sentence, because other messages quote it alone. */
export const formatOverride = (override: string): string =>
  `To change this: ${override.charAt(0).toLowerCase()}${override.slice(1)}`

/** Indented lines of a summary with one group per feature. */
export function formatSimulatorAssumptions(
  assumptions: readonly SimulatorAssumption[],
  maxExamples = EXAMPLES_PER_FEATURE,
): readonly string[] {
  return Object.entries(SIMULATION_GAPS).flatMap(([id, { category, assumed, override }]) => {
    const uses = assumptions.filter(({ feature }) => feature === id)
    if (uses.length === 0) return []
    const hidden = uses.length - maxExamples
    return [
      ...formatParagraph('  ', `${category}: ${assumed} [${id}]`),
      ...uses.slice(0, maxExamples).map((use) => `    ${formatSimulationGapOccurrence(use)}`),
      ...(hidden > 0
        ? [`    and ${uses.length >= MAX_DIAGNOSTIC_NOTES_PER_TOPIC ? 'at least ' : ''}${hidden} more`]
        : []),
      ...formatParagraph('    ', formatOverride(override)),
    ]
  })
}

/** Lists what the simulator has assumed since power-on, apart from what the cluster's options model after all. */
export function listClusterAssumptions(
  system: ActorSystem,
  options: ResolvedClusterOptions,
): readonly SimulatorAssumption[] {
  const all = mergeSimulatorAssumptions(listOptionAssumptions(options), listSimulatorAssumptions(system))
  return all.filter((assumption) => !isModelledWithOptions(assumption, options) && !isDeclared(assumption, system))
}

/** The features that say only that something else operates an object. */
const PLATFORM_FEATURES: readonly SimulationGapId[] = [
  'workload-operator',
  'operator',
  'missing-crd',
  'csi-driver',
  'remote-volume',
]

const isDeclared = ({ feature, object }: SimulationGapOccurrence, system: ActorSystem): boolean =>
  PLATFORM_FEATURES.includes(feature) && isProvided(system, object)
