/**
 * Finds the values that a deployment pipeline fills in with `envsubst` or `sed`, such as the image `${IMAGE}`.
 *
 * Only fields in which Kubernetes would refuse such a value count. In a command or a ConfigMap, `${HOME}` is meant as
 * it is.
 */

import { type HttpRoute, listItems } from '#machines/addons/ingress/gateways/gateway-api'
import type { Ingress } from '#machines/addons/ingress/ingresses/routing'
import { validateImageName } from '#machines/node/kubelet/pod/images'
import { listReferences } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject } from '#protocol/objects'
import { dropNulls, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { listWantedLabels } from './node-labels.ts'
import { filterByKind, listWorkloads } from './workloads.ts'

/** `${NAME}`, `${NAME:-default}`, `$(NAME)`, `$NAME`, `{{ name }}`, `#{NAME}#`, `<name>`, `%NAME%` and `__NAME__`. */
const VARIABLE = /\$?\{\{[^{}]+\}\}|#\{[^{}]+\}#|\$\{[^{}]+\}|\$\([^()]+\)|\$\w+|<[^<>]+>|%\w+%|__\w+?__/g
/** A part of an image such as `gcr.io/PROJECT_ID/web`. A part with some capitals, such as `Acme`, is a mistake. */
const CAPITALIZED_PART = /(?<=^|\/)[A-Z][A-Z\d_-]+(?=$|[/:@])/g

const toWord = (variable: string): string =>
  variable
    .toLowerCase()
    .match(/[a-z\d]+/g)
    ?.join('-') ?? 'placeholder'

/** Maps each value with a variable to a valid one, such as `${REGISTRY}/web:${TAG}` to `registry/web:tag`. */
export function listStandIns(manifests: readonly LocatedManifest[]): ReadonlyMap<string, string> {
  const objects = manifests.map(({ object }) => dropNulls(object))
  const pods = listWorkloads(objects).map(({ pod }) => pod)
  const names = [...objects, ...pods]
    .flatMap(({ metadata }) => [metadata.name, metadata.namespace, ...Object.values(metadata.labels ?? {})])
    .concat(pods.flatMap(({ spec }) => Object.values(listWantedLabels(spec))))
    .concat(listReferences(manifests).map(({ name }) => name))
    .concat(listHosts(objects))
    .flatMap((name): [string, string][] => (typeof name === 'string' ? [[name, name.replace(VARIABLE, toWord)]] : []))
  const images = pods
    .flatMap(({ spec }) => listContainers(spec).flatMap(({ image }) => image ?? []))
    .filter((image) => validateImageName(image) !== undefined)
    .map((image): [string, string] => {
      const filled = image.replace(VARIABLE, toWord).replace(CAPITALIZED_PART, toWord)
      // No word is a valid digest.
      return [image, filled === image ? image : filled.replace(/@.*/, '')]
    })
  return new Map([...names, ...images].filter(([value, standIn]) => value !== standIn))
}

const listHosts = (objects: readonly ApiObject[]): (string | undefined)[] => [
  ...filterByKind<Ingress>(objects, 'Ingress', 'networking.k8s.io').flatMap(({ spec }) => [
    ...listItems(spec?.rules).map(({ host }) => host),
    ...listItems(spec?.tls).flatMap(({ hosts = [] }) => hosts),
  ]),
  ...filterByKind<HttpRoute>(objects, 'HTTPRoute', 'gateway.networking.k8s.io').flatMap(
    ({ spec }) => spec?.hostnames ?? [],
  ),
]

/** Replaces those values wherever they occur, as the generated `orrery.app.ts` does. */
export const withStandIns = (
  manifests: readonly LocatedManifest[],
  standIns: ReadonlyMap<string, string>,
): LocatedManifest[] =>
  manifests.map((manifest) => ({
    ...manifest,
    object: JSON.parse(JSON.stringify(manifest.object), (_, value) => standIns.get(value) ?? value),
  }))
