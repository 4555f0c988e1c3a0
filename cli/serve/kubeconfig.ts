/** Writes and reads the kubeconfig of `orrery serve`, which both kubectl and the other `orrery` commands use. */

import { existsSync, readFileSync } from 'node:fs'
import { type Document, isMap, isSeq } from 'yaml'
import { isRecord } from '#base/collections/records'
import { parseYamlDocument } from '#base/encoding/go-yaml'
import { requireValidYaml } from '#base/encoding/syntax-errors'
import { InvalidInputError } from '../common/errors.ts'
import { updateOwnerOnlyFile } from '../output/private-file.ts'
import type { ClusterCertificates, PemCertificateAndKey } from './certificates.ts'

export interface KubeconfigCredentials {
  readonly server: string
  readonly authority: string
  readonly client: PemCertificateAndKey
}

const ENTRY_NAME = 'orrery'

const KUBECONFIG_SECTIONS = ['clusters', 'users', 'contexts'] as const
const KUBECONFIG_KEYS: ReadonlySet<string> = new Set([
  ...KUBECONFIG_SECTIONS,
  'apiVersion',
  'current-context',
  'preferences',
  'extensions',
])

type Fields = Readonly<Record<string, unknown>>
type Config = Partial<Record<(typeof KUBECONFIG_SECTIONS)[number], readonly Fields[] | null>>

/**
 * Adds or replaces the cluster, user and context named `orrery` and makes that context current, as kind does.
 * Everything else in the file is kept, including comments.
 *
 * @throws {InvalidInputError} When the file exists and is not a kubeconfig. It is left untouched.
 * @throws {Error} When the file cannot be written.
 */
export function writeKubeconfig(
  file: string,
  server: string,
  { authority, client }: ClusterCertificates,
  namespace?: string,
): void {
  const user = {
    'client-certificate-data': encodeBase64(client.certificate),
    'client-key-data': encodeBase64(client.key),
  }
  const entries = {
    clusters: { name: ENTRY_NAME, cluster: { server, 'certificate-authority-data': encodeBase64(authority) } },
    users: { name: ENTRY_NAME, user },
    contexts: { name: ENTRY_NAME, context: { cluster: ENTRY_NAME, user: ENTRY_NAME, ...(namespace && { namespace }) } },
  }
  updateOwnerOnlyFile(file, (content) => {
    const { document, config } = parseKubeconfig(file, content)
    const root = isMap(document.contents) ? document.contents : document.createNode({})
    document.contents = Object.assign(root, { flow: false })
    if (!document.has('apiVersion')) document.set('apiVersion', 'v1')
    document.set('kind', 'Config')
    for (const section of KUBECONFIG_SECTIONS) {
      const existing = config[section] ?? []
      if (existing.length === 0 || !isSeq(document.get(section))) document.set(section, document.createNode(existing))
      const index = existing.findIndex(isOrreryEntry)
      document.setIn([section, index < 0 ? existing.length : index], document.createNode(entries[section]))
    }
    document.set('current-context', ENTRY_NAME)
    return document.toString({ lineWidth: 0 })
  })
}

/**
 * Reads the cluster and user named `orrery`, whichever context is current.
 *
 * @throws {InvalidInputError} When the file is missing, unreadable or invalid, or lacks those entries.
 */
export function readKubeconfig(file: string): KubeconfigCredentials {
  const { clusters, users } = loadKubeconfig(file)
  const field = (entries: Config['users'], part: string, key: string): string => {
    const value = (entries?.find(isOrreryEntry)?.[part] as Fields | undefined)?.[key]
    if (typeof value === 'string') return value
    throw new InvalidInputError(
      `${file}: has no ${part} "${ENTRY_NAME}" with a ${key}; add it with: orrery serve --kubeconfig ${file}`,
    )
  }
  return {
    server: field(clusters, 'cluster', 'server'),
    authority: decodeBase64(field(clusters, 'cluster', 'certificate-authority-data')),
    client: {
      certificate: decodeBase64(field(users, 'user', 'client-certificate-data')),
      key: decodeBase64(field(users, 'user', 'client-key-data')),
    },
  }
}

export const hasOrreryCluster = (file: string): boolean =>
  existsSync(file) && (loadKubeconfig(file).clusters ?? []).some(isOrreryEntry)

/** Returns the first of the files that defines the cluster `orrery`, or else the first file. */
export const selectKubeconfig = (files: readonly string[]): string | undefined =>
  files.find(hasOrreryCluster) ?? files[0]

function loadKubeconfig(file: string): Config {
  if (!existsSync(file))
    throw new InvalidInputError(
      `${file}: there is no such file; start a cluster with: orrery serve --kubeconfig ${file}`,
    )
  try {
    return parseKubeconfig(file, readFileSync(file, 'utf8')).config
  } catch (error) {
    if (error instanceof InvalidInputError) throw error
    throw new InvalidInputError(
      `${file}: cannot be read (${(error as Error).message}); choose another file with --kubeconfig`,
    )
  }
}

function parseKubeconfig(file: string, content: string): { readonly document: Document; readonly config: Config } {
  try {
    const document = parseYamlDocument(content, { dialect: 'config' })
    requireValidYaml(document, content)
    const config: unknown = document.toJS() ?? {}
    if (
      !isRecord(config) ||
      (config['kind'] !== 'Config' && Object.keys(config).some((key) => !KUBECONFIG_KEYS.has(key)))
    )
      throw new Error('expected an object of kind Config')
    for (const section of KUBECONFIG_SECTIONS) {
      const entries = config[section] ?? []
      if (!Array.isArray(entries) || !entries.every(isRecord)) throw new Error(`${section} must be a list of objects`)
    }
    // The file keeps its aliases when it is written again.
    document.contents = document.written
    return { document, config }
  } catch (error) {
    throw new InvalidInputError(
      `${file}: is not a valid kubeconfig (${(error as Error).message}); repair it or choose another file with --kubeconfig`,
    )
  }
}

const isOrreryEntry = (entry: Fields): boolean => entry['name'] === ENTRY_NAME

const encodeBase64 = (text: string): string => Buffer.from(text).toString('base64')
const decodeBase64 = (text: string): string => Buffer.from(text, 'base64').toString()
