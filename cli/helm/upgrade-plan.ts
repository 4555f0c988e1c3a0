/**
 * Asks the real Helm what an upgrade applies. `helm template` finds nothing with `lookup`, and always renders revision 1.
 * So this is a dry run of `helm upgrade`, against a view that has revision 1 and the objects of the earlier version.
 */

import { gzipSync } from 'node:zlib'
import { mapValues } from '#actor-model/base/collections'
import type { ApiProfile } from '#api/schema/schema'
import { encodeBase64 } from '#base/encoding/base64'
import { readManifestTexts } from '#manifests/manifests'
import { getManifestId } from '#manifests/source-position'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject, Secret } from '#protocol/objects'
import { omitDryRunWarning } from '#runtime/cluster/helm/log'
import { encodeRelease, type Release } from '#runtime/cluster/helm/storage'
import { toOwnershipMetadata } from '#runtime/cluster/install/releases'
import { InvalidInputError } from '../common/errors.ts'
import { hasExternalSchemaReference } from './chart-schemas.ts'
import { runHelm } from './process.ts'
import type { ReleaseSettings } from './release-settings.ts'
import { withKindsOf } from './served-kinds.ts'
import { answerViewRequest } from './view.ts'

export interface ChartUpgrade {
  /** The name of the chart in errors. */
  readonly chart: string
  readonly files: readonly string[]
  readonly name: string
  readonly namespace: string
  /** The flags for values, followed by the release and the chart. */
  readonly args: readonly string[]
  /** The output of `helm template` for an installation. */
  readonly installation: string
  readonly installed: readonly ManifestObject[]
  readonly apiVersions: readonly string[] | undefined
}

/** Several releases may share objects of these kinds. */
const SHARED_KINDS = ['Namespace', 'CustomResourceDefinition']

/**
 * Returns the objects of the upgrade, in the format of `helm template`. A release that has no object among the installed
 * ones is new, and gets those of its installation.
 *
 * @throws {InvalidInputError} When Helm refuses the upgrade.
 */
export function planChartUpgrade(upgrade: ChartUpgrade, served: ApiProfile, settings: ReleaseSettings): string {
  const { chart, namespace, installation, installed } = upgrade
  const { manifests } = readManifestTexts([{ file: chart, text: installation }], served, namespace)
  const ids = new Set(installed.filter(({ object }) => !SHARED_KINDS.includes(object.kind)).map(getManifestId))
  if (!manifests.some((each) => ids.has(getManifestId(each)))) return installation

  const stored = [createFirstRevision(upgrade), ...installed.map((each) => toStoredObject(each, upgrade))]
  const list = (resource: string, scope?: string): ApiObject[] =>
    stored
      .filter((each) => each.resource === resource && (!scope || each.object.metadata.namespace === scope))
      .map(({ object }) => object)
  const find = (resource: string, name: string, scope?: string) =>
    list(resource, scope).find(({ metadata }) => metadata.name === name)
  const reader = { profile: withKindsOf(manifests, served, upgrade.apiVersions), nowMs: 0, revision: 1, find, list }
  const flags = ['--dry-run=server', '--output=json', '--disable-openapi-validation']
  // The dry run may fetch no schema, and the installation has validated the values.
  if (settings.skipSchemaValidation || upgrade.files.some(hasExternalSchemaReference))
    flags.push('--skip-schema-validation')
  const { exitCode, stdout, stderr } = runHelm(['upgrade', ...flags, ...upgrade.args], (request) =>
    answerViewRequest({ reader, options: { epoch: 0 } } as Parameters<typeof answerViewRequest>[0], request),
  )
  // Each line is marked as a quotation, because an untrusted template controls the text of its errors.
  const quoted = omitDryRunWarning(stderr).trim().replaceAll(/^/gm, '  | ')
  if (exitCode !== 0) throw new InvalidInputError(`${chart}: helm upgrade failed:\n${quoted}`)
  const { manifest = '', hooks = [] }: Release = JSON.parse(stdout)
  const hookTexts = hooks.map((each) => `---\n# Source: ${each.path}\n${each.manifest}`)
  return [extractCrds(installation), manifest, ...hookTexts].join('\n')
}

/** `helm template` prints the files of `crds/` first. They are no part of a release, so a dry run lacks them. */
function extractCrds(output: string): string {
  const chart = /^# Source: ([^/\n]+)/m.exec(output)?.[1] ?? ''
  const firstTemplate = new RegExp(`^---\\n# Source: ${RegExp.escape(chart)}(?:/charts/[^/\\n]+)*/templates/`, 'm')
  return output.slice(0, firstTemplate.exec(output)?.index)
}

/** Helm only reads the number and status of this revision, because the dry run deletes nothing and reuses no values. */
function createFirstRevision({ name, namespace }: ChartUpgrade): ManifestObject {
  const time = new Date(0).toISOString()
  const info = { status: 'deployed', description: '', first_deployed: time, last_deployed: time } as const
  const chart = { metadata: { name, version: '0.0.0' }, values: {} }
  const object = encodeRelease(
    { name, namespace, version: 1, chart, info },
    { gzip: (parts) => gzipSync(parts.join('')) },
  )
  return { resource: 'secrets', object }
}

/** Every object is marked as the release's own, or Helm would refuse to adopt it. */
function toStoredObject({ resource, object }: ManifestObject, release: ChartUpgrade): ManifestObject {
  const owned = toOwnershipMetadata(release)
  const labels = { ...object.metadata.labels, ...owned.labels }
  const annotations = { ...object.metadata.annotations, ...owned.annotations }
  const stored = { ...object, metadata: { ...object.metadata, labels, annotations } }
  if (resource !== 'secrets') return { resource, object: stored }
  const { stringData, data, ...secret } = stored as Secret
  const encoded = mapValues(stringData ?? {}, (value) => encodeBase64(value ?? ''))
  return { resource, object: { ...secret, data: { ...data, ...encoded } } as Secret }
}
