/** Finds custom resources for which an operator might create pods. The check does not run operators. */

import { distance } from 'fastest-levenshtein'
import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { findResourceByName } from '#api/schema/schema'
import { listWorkloads } from '#cluster/readiness'
import { MAX_TYPO_EDITS } from '#cluster-core/queries/misspelt-hosts'
import type { Workload } from '#cluster-core/queries/workloads'
import { getNotRenderedReason } from '#manifests/applications'
import type { ApiObject } from '#protocol/objects'
import type { ClusterView } from './objects.ts'

/** API groups whose objects create no pods, or whose output is already rendered when the input is loaded. */
const GROUPS_WITHOUT_PODS = `toolkit.fluxcd.io source.extensions.fluxcd.io external-secrets.io bitnami.com
  cert-manager.io traefik.io traefik.containo.us networking.istio.io security.istio.io cilium.io metallb.io kyverno.io
  gatekeeper.sh velero.io onepassword.com secrets.hashicorp.com secrets-store.csi.x-k8s.io externaldns.k8s.io
  snapshot.storage.k8s.io autoscaling.k8s.io k8s.cni.cncf.io configuration.konghq.com`.split(/\s+/)
const KINDS_WITHOUT_PODS =
  /(Monitor|Rule|Route|Probe|ScrapeConfig|(Network|Traffic|Security|TLS)Policy)$|^(Grafana.+|AlertmanagerConfig|AppProject|ReferenceGrant)$/

function mayCreatePods(object: ApiObject): boolean {
  const { apiVersion, kind } = object
  if (getNotRenderedReason(object) !== undefined) return true
  const isArgoApplication = kind === 'Application' && apiVersion.startsWith('argoproj.io/')
  const isInKnownGroup = GROUPS_WITHOUT_PODS.some((group) => `.${apiVersion}`.includes(`.${group}/`))
  return !isArgoApplication && !isInKnownGroup && !KINDS_WITHOUT_PODS.test(kind)
}

export const listCustomResources = (cluster: ClusterView): ApiObject[] =>
  cluster
    .get('customresourcedefinitions')
    .filter(({ metadata }) => findResourceByName(cluster.profile, metadata.name) !== undefined)
    .flatMap(({ metadata }) => cluster.reader.list(metadata.name))

/** Lists the custom resources for which an operator may create pods. */
export const listCustomObjects = (cluster: ClusterView): ApiObject[] =>
  listCustomResources(cluster).filter(mayCreatePods)

/**
 * A Service or PodDisruptionBudget may select no pods because the operator that would create the pods is not running.
 * Returns the simulator's assumption about operators, if a custom resource could own pods in that namespace. Returns
 * undefined if a workload there has the same name or nearly matches the selector, which suggests a wrong selector.
 */
export function findMissingOperatorAssumption(
  cluster: ClusterView,
  { metadata: { name, namespace } }: ApiObject,
  selector: Readonly<Record<string, string>> = {},
): SimulatorAssumption | undefined {
  const isNear = (wanted: readonly string[], label: readonly string[]) =>
    distance(wanted.join('='), label.join('=')) <= MAX_TYPO_EDITS
  const nearlySelects = ({ metadata: { labels = {} } }: ApiObject) =>
    Object.entries(selector).every((wanted) => Object.entries(labels).some((label) => isNear(wanted, label)))
  const isIntended = ({ object: { metadata }, pods }: Workload) =>
    metadata.namespace === namespace && (metadata.name === name || pods.some(nearlySelects))
  const couldOwnPods = (object: ApiObject) =>
    (object.metadata.namespace ?? namespace) === namespace || getNotRenderedReason(object) !== undefined
  if (!listCustomObjects(cluster).some(couldOwnPods) || listWorkloads(cluster).some(isIntended)) return undefined
  return cluster.assumptions.find(({ feature }) => feature === 'operator')
}
