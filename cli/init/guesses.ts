/**
 * Lists what the simulator guesses about an application's cluster, where a wrong guess can change a verdict. The config
 * file has each guess as a comment, with the option that corrects it.
 */

import { groupBy } from '#actor-model/base/collections'
import { podHasClaims } from '#api/storage/pod-claims'
import { DEFAULT_KUBERNETES_VERSION } from '#api/versions/releases'
import { ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers/index'
import {
  INGRESS_CLASSES,
  isKnownIngressNginx,
  recognizeGatewayController,
  recognizeIngressController,
} from '#machines/addons/ingress/controllers/recognition'
import { ROUTE_CONTROLLER_IDS, type RouteController } from '#machines/addons/ingress/controllers/route-controller'
import {
  GATEWAY_CLASSES,
  HTTP_ROUTES,
  type HttpRoute,
  type ListObjects,
  resolveParents,
} from '#machines/addons/ingress/gateways/gateway-api'
import { getClassName } from '#machines/addons/ingress/ingresses/ingress-route'
import type { Ingress } from '#machines/addons/ingress/ingresses/routing'
import { matchesImageBehaviour } from '#machines/container/behaviour'
import { listInstalledManifests } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { type ClusterOptions, resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { dropNulls } from '#runtime/cluster-state/queries/pod-templates'
import { listCandidates } from './choose-workload.ts'
import { describeObject, listInstalledObjects, listWorkloads } from './workloads.ts'

export interface Guess {
  /** What is assumed. Each sentence gets a line. */
  readonly sentences: readonly string[]
  /** The options that correct the guess, with examples of their values. */
  readonly options: Readonly<Record<string, unknown>>
}

/** @param settled The options that the config file has. No guess is listed for what they decide. */
export function listGuesses(manifests: readonly LocatedManifest[], settled: ClusterOptions): Guess[] {
  const objects = listInstalledObjects(manifests)
  const guesses = [
    guessRouteController(manifests, settled),
    guessImages(objects, settled),
    settled.cloud === undefined && settled.storageClasses === undefined && guessStorage(objects),
    settled.cni === undefined && guessNetwork(objects),
    guessNodes(settled),
    settled.kubernetesVersion === undefined && {
      sentences: [`The cluster runs Kubernetes ${DEFAULT_KUBERNETES_VERSION}.`],
      options: { kubernetesVersion: DEFAULT_KUBERNETES_VERSION },
    },
  ]
  return guesses.flatMap((guess) => guess || [])
}

interface RouteGuess {
  readonly route: ApiObject
  readonly controller: RouteController
  /** Whether the manifests show the controller. */
  readonly isShown: boolean
}

/** Returns the classes of the options as objects, from which a route's controller is recognized. */
function listRouteClasses({ ingressClasses = [], gatewayClasses = [] }: ClusterOptions): ManifestObject[] {
  const toClass = (resource: string, name: string, spec: object) => ({
    resource,
    object: { apiVersion: '', kind: '', metadata: { name }, spec },
  })
  return [
    ...ingressClasses.map(({ name, controller }) => toClass(INGRESS_CLASSES, name, { controller })),
    ...gatewayClasses.map(({ name, controller }) => toClass(GATEWAY_CLASSES, name, { controllerName: controller })),
  ]
}

function listRouteGuesses(manifests: readonly LocatedManifest[], settled: ClusterOptions): RouteGuess[] {
  const installed = [...listInstalledManifests(manifests), ...listRouteClasses(settled)]
  const defaultClass = settled.ingressClasses?.find((each) => each.default)?.name
  const list: ListObjects = (resource) =>
    installed.filter((each) => each.resource === resource).map(({ object }) => dropNulls(object))
  const ingresses = (list('ingresses.networking.k8s.io') as readonly Ingress[]).map((written): RouteGuess => {
    const getsDefault = defaultClass !== undefined && getClassName(written) === undefined
    const route = getsDefault ? { ...written, spec: { ...written.spec, ingressClassName: defaultClass } } : written
    const controller = recognizeIngressController(list, route)
    const isShown = controller.isBuiltIn ? isKnownIngressNginx(list, route) : !controller.isUnknown
    const isCloudDefault = !isShown && settled.cloud === 'gcp' && getClassName(route) === undefined
    return { route, controller: isCloudDefault ? ROUTE_CONTROLLERS.gke : controller, isShown }
  })
  const httpRoutes = (list(HTTP_ROUTES) as readonly HttpRoute[]).flatMap((route) =>
    resolveParents(list, route).map(({ gateway }): RouteGuess => {
      const controller = recognizeGatewayController(list, gateway)
      return { route, controller, isShown: !controller.isUnknown }
    }),
  )
  return [...ingresses, ...httpRoutes]
}

/** Names the first route of a group, and counts the others. */
function describeRoutes([first, ...others]: readonly [RouteGuess, ...RouteGuess[]]): string {
  const { size } = new Set(others.map(({ route }) => route).filter((route) => route !== first.route))
  return describeObject(first.route) + (size === 0 ? '' : ` and ${size} more`)
}

/** All guesses about routes share one option, which a file can have only once. */
function guessRouteController(manifests: readonly LocatedManifest[], settled: ClusterOptions): Guess | undefined {
  if (settled.ingress === false) return undefined
  const written = typeof settled.ingress === 'object' ? settled.ingress : {}
  const named = written.controller && ROUTE_CONTROLLERS[written.controller]
  const routes = listRouteGuesses(manifests, settled).map((each): RouteGuess => {
    if (named) return { ...each, controller: named, isShown: true }
    return each.controller.isUnknown ? { ...each, controller: ROUTE_CONTROLLERS.traefik } : each
  })
  const groupByController = (listed: readonly RouteGuess[]) => groupBy(listed, ({ controller }) => controller.id)
  const unshown = groupByController(routes.filter(({ isShown }) => !isShown))
  const isUnmeasured = ({ isShown, controller }: RouteGuess) => isShown && controller.evidence === 'assumed'
  const unmeasured = groupByController(written.removeAfter === undefined ? routes.filter(isUnmeasured) : [])
  if (unshown.length + unmeasured.length === 0) return undefined

  const formatDelay = ({ controller }: RouteGuess) => `${controller.removeAfterMs / 1_000}s`
  const sentences = [
    ...unshown.map(
      (group) =>
        `The manifests do not show the controller of ${describeRoutes(group)}. Its delays and retries are those of ${group[0].controller.name}.`,
    ),
    ...unmeasured.map(
      (group) =>
        `${group[0].controller.name} serves ${describeRoutes(group)}, and sends requests to a removed pod for another ${formatDelay(group[0])}.`,
    ),
    ...(unshown.length > 0 ? [`The option applies to every route, and takes ${ROUTE_CONTROLLER_IDS.join(', ')}.`] : []),
    ...(settled.ingress === undefined ? [] : ['Add this to your option ingress.']),
  ]
  const ingress = {
    ...(unshown[0] && { controller: unshown[0][0].controller.id }),
    ...(unmeasured[0] && { removeAfter: formatDelay(unmeasured[0][0]) }),
  }
  return { sentences, options: { ingress } }
}

function guessImages(objects: readonly ApiObject[], { images = [] }: ClusterOptions): Guess | undefined {
  // That an image is on the nodes says nothing about its program.
  const described = images.filter((each) => !each.preloaded || Object.keys(each).length > 2)
  const repository = [...listCandidates(objects), ...listWorkloads(objects)]
    .flatMap(({ pod }) => pod.spec.containers.flatMap(({ image }) => image ?? []))
    .map(String)
    .find((each) => !described.some(({ image }) => matchesImageBehaviour({ image }, each, '')))
    ?.replace(/[:@][^/]*$/, '')
  if (repository === undefined) return undefined
  const subject = described.length === 0 ? 'Each container' : 'A container that your option images does not describe'
  return {
    sentences: [
      `Images do not run. ${subject} is healthy, answers at once, and needs no other service.`,
      ...(images.length > described.length ? ['Add this to your option images.'] : []),
    ],
    options: { images: [{ image: repository, readyAfter: '20s' }] },
  }
}

function guessStorage(objects: readonly ApiObject[]): Guess | undefined {
  const hasVolume = listWorkloads(objects).some(
    ({ object, pod }) => podHasClaims(pod) || 'volumeClaimTemplates' in Reflect.get(object, 'spec'),
  )
  if (!hasVolume) return undefined
  return {
    sentences: [
      'A volume of the default StorageClass stays on its node. On aws, gcp or azure, it moves within its zone.',
    ],
    options: { cloud: 'aws' },
  }
}

function guessNetwork(objects: readonly ApiObject[]): Guess | undefined {
  if (!objects.some(({ kind }) => kind === 'NetworkPolicy')) return undefined
  return { sentences: ['NetworkPolicies are enforced. Flannel ignores them.'], options: { cni: 'flannel' } }
}

function guessNodes(settled: ClusterOptions): Guess | undefined {
  if (settled.nodePools !== undefined) return undefined
  const { nodes, capacity } = resolveClusterOptions({})
  const defaults = { nodes, capacity: { cpu: capacity['cpu'], memory: capacity['memory'] } }
  const options = Object.fromEntries(Object.entries(defaults).filter(([key]) => !(key in settled)))
  if (Object.keys(options).length === 0) return undefined
  return { sentences: ['The nodes have room for a rollout, and for the pods of a lost node.'], options }
}
