/** API discovery: lists the served groups, versions and resources, in the aggregated (KEP-3352) and legacy formats. */

import { compareKubeAwareVersions } from '#api/crd/served-resources'
import { getEmptyObjectMeta } from '#api/schema/empty-metadata'
import type { ApiProfile, ResourceInfo, SubresourceInfo } from '#api/schema/schema'
import { compareStrings } from '#base/collections/compare'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { createUnsupportedFormatStatus } from './response/errors.ts'
import { encodeHttpResponse, statusToHttpResponse } from './response/index.ts'
import { type AcceptHeaderClause, negotiateResponseFormat, parseAcceptHeader } from './response/negotiation.ts'
import type { HttpResponse } from './types.ts'

/** The inputs of a discovery request. `/api` reports `serverAddress`, the address that the client connected to. */
export interface DiscoveryRequest {
  readonly accept: string
  readonly serverAddress: string
}

/** Returns the discovery document at `path`, or undefined if there is none. */
export function serveApiDiscovery(
  profile: ApiProfile,
  path: string,
  request: DiscoveryRequest,
): HttpResponse | undefined {
  const response = serveJsonDiscovery(profile, path, request)
  if (response?.headers['content-type'] !== 'application/json') return response
  const format = negotiateResponseFormat({ accept: request.accept }, new URLSearchParams())
  if ('code' in format) return statusToHttpResponse(createUnsupportedFormatStatus())
  const acceptsPlain =
    request.accept === '' || parseAcceptHeader(request.accept).some(({ parameters }) => !parameters['as'])
  if (!acceptsPlain) return statusToHttpResponse(createUnsupportedFormatStatus())
  return format.media === 'application/json'
    ? response
    : encodeHttpResponse(response.code, JSON.parse(response.body), format)
}

function serveJsonDiscovery(profile: ApiProfile, path: string, request: DiscoveryRequest): HttpResponse | undefined {
  const [root, group, version, ...extraSegments] = path.replace(/\/$/, '').split('/').slice(1)
  if (extraSegments.length > 0) return undefined
  if (root === 'api')
    return group === undefined ? serveCoreVersions(profile, request) : serveResourceList(profile, '', group, version)
  if (root !== 'apis') return undefined
  if (group === undefined) return serveGroupList(profile, request)
  return version === undefined ? serveGroup(profile, group) : serveResourceList(profile, group, version, undefined)
}

const AGGREGATED_MEDIA_TYPE = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

/** Returns whether the Accept header ranks aggregated discovery above the legacy format. */
function prefersAggregated(accept: string): boolean {
  const first = parseAcceptHeader(accept).find(
    ({ media, parameters }) => isLegacy(media, parameters) || isAggregated(parameters),
  )
  return first !== undefined && isAggregated(first.parameters)
}
const isAggregated = ({ g, v, as }: AcceptHeaderClause['parameters']): boolean =>
  g === 'apidiscovery.k8s.io' && v === 'v2' && as === 'APIGroupDiscoveryList'
const isLegacy = (media: string, { as }: AcceptHeaderClause['parameters']): boolean =>
  as === undefined && (media === 'application/json' || media === '*/*')

function serveCoreVersions(profile: ApiProfile, { accept, serverAddress }: DiscoveryRequest): HttpResponse {
  if (prefersAggregated(accept)) return serveAggregated(profile, getApiGroups(profile, true))
  return toJsonResponse({
    kind: 'APIVersions',
    versions: ['v1'],
    serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress }],
  })
}

function serveGroupList(profile: ApiProfile, { accept }: DiscoveryRequest): HttpResponse {
  if (prefersAggregated(accept)) return serveAggregated(profile, getApiGroups(profile, false))
  return toJsonResponse({
    kind: 'APIGroupList',
    apiVersion: 'v1',
    groups: getApiGroups(profile, false).map(toGroupDocument),
  })
}

function serveGroup(profile: ApiProfile, name: string): HttpResponse | undefined {
  const group = getApiGroups(profile, false).find((candidate) => candidate.name === name)
  return group === undefined
    ? undefined
    : toJsonResponse({ kind: 'APIGroup', apiVersion: 'v1', ...toGroupDocument(group) })
}

/** An API group with its versions in order of preference, and the resources of each. */
interface ApiGroup {
  readonly name: string
  readonly versions: readonly { readonly version: string; readonly resources: readonly ResourceInfo[] }[]
}

/** Returns the core group or the named groups. They are cached because kubectl runs discovery before every command. */
function getApiGroups(profile: ApiProfile, core: boolean): readonly ApiGroup[] {
  return listAllApiGroups(profile).filter(({ name }) => (name === '') === core)
}
const listAllApiGroups = memoizeByIdentity((profile: ApiProfile) => groupResources(profile.resources))

function groupResources(allResources: readonly ResourceInfo[]): readonly ApiGroup[] {
  return [...new Set(allResources.map(({ group }) => group))].map((name) => {
    const members = allResources.filter(({ group }) => group === name)
    const versions = [...new Set(members.map(({ version }) => version))].sort(compareKubeAwareVersions)
    return {
      name,
      versions: versions.map((version) => ({
        version,
        resources: members.filter((resource) => resource.version === version),
      })),
    }
  })
}

function toGroupDocument({ name, versions }: ApiGroup): object {
  const groupVersions = versions.map(({ version }) => ({ groupVersion: `${name}/${version}`, version }))
  return { name, versions: groupVersions, preferredVersion: groupVersions[0] }
}

const toJsonResponse = (document: unknown): HttpResponse => encodeHttpResponse(200, document)

function serveAggregated({ features }: ApiProfile, list: readonly ApiGroup[]): HttpResponse {
  const items = list.map(({ name, versions }) => ({
    metadata: { ...(name === '' ? {} : { name }), ...getEmptyObjectMeta(features) },
    versions: versions.map((entry) => ({
      version: entry.version,
      resources: sortByPlural(entry.resources).map(toAggregatedResource),
      freshness: 'Current',
    })),
  }))
  const response = toJsonResponse({
    kind: 'APIGroupDiscoveryList',
    apiVersion: 'apidiscovery.k8s.io/v2',
    metadata: {},
    items,
  })
  return { ...response, headers: { 'content-type': AGGREGATED_MEDIA_TYPE, vary: 'Accept' } }
}

const sortByPlural = (resources: readonly ResourceInfo[]): readonly ResourceInfo[] =>
  [...resources].sort((a, b) => compareStrings(a.plural, b.plural))

const sortStrings = (list: readonly string[]): readonly string[] => [...list].sort()
const omitIfEmpty = (name: string, list: readonly unknown[]): object => (list.length === 0 ? {} : { [name]: list })

/** `responseKind` has a group and version only for custom resources. Built-in resources inherit them from the list. */
function toAggregatedResource(resourceInfo: ResourceInfo): unknown {
  const { plural, kind, namespaced, singular, shortNames, categories, verbs, subresourceInfos } = resourceInfo
  const groupVersion =
    resourceInfo.custom === true
      ? { group: resourceInfo.group, version: resourceInfo.version }
      : { group: '', version: '' }
  return {
    resource: plural,
    responseKind: { ...groupVersion, kind },
    scope: namespaced ? 'Namespaced' : 'Cluster',
    singularResource: singular,
    verbs: sortStrings(verbs),
    ...omitIfEmpty('shortNames', shortNames),
    ...omitIfEmpty('categories', categories),
    ...omitIfEmpty(
      'subresources',
      subresourceInfos.map((subresource) => toAggregatedSubresource(subresource, groupVersion)),
    ),
  }
}

function toAggregatedSubresource(
  { name, kind, kindGroupVersion, verbs }: SubresourceInfo,
  groupVersion: { group: string; version: string },
): unknown {
  const responseGroupVersion =
    kindGroupVersion === undefined || kindGroupVersion === '' ? groupVersion : parseGroupVersion(kindGroupVersion)
  return { subresource: name, responseKind: { ...responseGroupVersion, kind }, verbs: sortStrings(verbs) }
}

function parseGroupVersion(apiVersion: string): { group: string; version: string } {
  const slash = apiVersion.indexOf('/')
  return slash < 0
    ? { group: '', version: apiVersion }
    : { group: apiVersion.slice(0, slash), version: apiVersion.slice(slash + 1) }
}

function serveResourceList(
  profile: ApiProfile,
  group: string,
  version: string,
  extraSegment: string | undefined,
): HttpResponse | undefined {
  const apiGroup = getApiGroups(profile, group === '').find(({ name }) => name === group)
  const servedVersion = apiGroup?.versions.find((entry) => entry.version === version)
  if (servedVersion === undefined || extraSegment !== undefined) return undefined
  return toJsonResponse({
    kind: 'APIResourceList',
    ...(group === '' ? {} : { apiVersion: 'v1' }),
    groupVersion: group === '' ? version : `${group}/${version}`,
    resources: sortByPlural(servedVersion.resources).flatMap(toLegacyResources),
  })
}

function toLegacyResources(resourceInfo: ResourceInfo): readonly unknown[] {
  const { plural, singular, namespaced, kind, verbs, shortNames, categories, storageVersionHash } = resourceInfo
  const mainResource = {
    name: plural,
    singularName: singular,
    namespaced,
    kind,
    verbs: resourceInfo.custom === true ? verbs : sortStrings(verbs),
    ...omitIfEmpty('shortNames', shortNames),
    ...omitIfEmpty('categories', categories),
    ...(storageVersionHash === undefined ? {} : { storageVersionHash }),
  }
  return [
    mainResource,
    ...resourceInfo.subresourceInfos.map((subresource) => toLegacySubresource(resourceInfo, subresource)),
  ]
}

function toLegacySubresource({ plural, namespaced }: ResourceInfo, subresource: SubresourceInfo): unknown {
  const { name, kind, kindGroupVersion, verbs } = subresource
  const groupVersion =
    kindGroupVersion === undefined || kindGroupVersion === '' ? {} : parseGroupVersion(kindGroupVersion)
  return { name: `${plural}/${name}`, singularName: '', namespaced, ...groupVersion, kind, verbs: sortStrings(verbs) }
}
