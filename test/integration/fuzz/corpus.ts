/** The valid objects that the fuzzer starts from, and the cluster that contains them. */
import { readFileSync } from 'node:fs'
import { parse } from 'yaml'
import { type ApiProfile, findResourceByKind, type ResourceInfo } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { Client } from '#test/support/api-server/fuzz-client'

const byApiVersion: Record<string, ApiObject[]> = parse(readFileSync(new URL('corpus.yaml', import.meta.url), 'utf8'))

export const CORPUS: readonly ApiObject[] = Object.entries(byApiVersion).flatMap(([apiVersion, objects]) =>
  objects.map((object) => ({ ...object, apiVersion })),
)

/** The corpus without the kinds of later releases. */
export const listServedTemplates = (profile: ApiProfile): readonly ApiObject[] =>
  CORPUS.filter(({ apiVersion, kind }) => kind === 'Widget' || findResourceByKind(profile, apiVersion, kind))

/** Copies a corpus object, replacing its `$N` placeholders with `suffix`. */
export const instantiate = (template: ApiObject, suffix = ''): ApiObject =>
  JSON.parse(JSON.stringify(template).replaceAll('$N', suffix))

export function findResource(profile: ApiProfile, { apiVersion, kind }: ApiObject): ResourceInfo {
  const resource = findResourceByKind(profile, apiVersion, kind)
  if (resource === undefined) throw new Error(`corpus.yaml: ${apiVersion} ${kind} is not served`)
  return resource
}

export function collectionPath({ group, apiVersion, namespaced, plural }: ResourceInfo, namespace = 'default'): string {
  return `/${group === '' ? 'api' : 'apis'}/${apiVersion}${namespaced ? `/namespaces/${namespace}` : ''}/${plural}`
}

/** Creates a strict cluster that runs the whole corpus. @throws When a corpus object is rejected. */
export function createBaseCluster(): Cluster {
  const client = new Client(createCluster({ nodes: 2, metricsServer: true, strict: true, maxObjects: 2 ** 31 }))
  client.advance(5_000)
  for (const template of listServedTemplates(client.cluster.reader.profile)) {
    // The Binding is a dry run so that its pod stays available for the fuzzer's own bindings.
    const query = template.kind === 'Binding' ? '?dryRun=All' : ''
    const path = collectionPath(findResource(client.cluster.reader.profile, template)) + query
    const { code, body } = client.send({ method: 'POST', path, body: instantiate(template) })
    if (code !== 201) throw new Error(`corpus.yaml: ${template.kind} was rejected: ${body}`)
    client.advance(300)
  }
  client.advance(10_000)
  return client.cluster
}
