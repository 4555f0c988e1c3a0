/**
 * Replaces the secret values in a recording with placeholders, so that people can share it and still run it. Equal
 * values get the same placeholder, and different values different ones. A script that compares two passwords, or an
 * update of a Secret, therefore behaves as before. Start with `PlaceholderWriter`.
 */

import { isObjectLike, isRecord } from '#base/collections/records'
import { decodeBase64, decodeUtf8, encodeBase64 } from '#base/encoding/base64'
import { isJson } from '#base/encoding/json'
import {
  hasSecretManifest,
  listSecretSuffixes,
  listSentSecrets,
  splitDocuments,
  tryParse,
} from '#machines/kubectl/secret-data'
import { formatCommandLine, type KubectlCommandLine, type KubectlFile } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'
import type { Recording } from '#runtime/actor-system/replay/record'
import { replaceRanges, type SecretRedactor, type SecretValues } from './redact.ts'
import { trackUserFields } from './user-fields.ts'

/** Matches the placeholders in a text. */
export const PLACEHOLDERS = /placeholder-\d+/g
/** The simulator's own placeholders have no number. */
const PLACEHOLDER = /^placeholder(-\d+)?$/
/** The simulator acts on these fields, so they stay even if a Secret has a word such as `create`. */
const STRUCTURAL_FIELD = /^(op|machine|address|to|from|notify|command|verb|resource|apiVersion|kind|type)$/
const PEM_START = /-----BEGIN ([A-Z\d ]+)-----/g
/** Helm stores a release as a gzip stream in base64. */
const HELM_RELEASE_START = 'H4sIA'
/** A line of an env file. */
const ASSIGNMENT = /^([^#=\n]+=)(.*)$/gm

const decodeText = (encoded: string): string | undefined => {
  const { bytes, errorOffset } = decodeBase64(encoded)
  return errorOffset === undefined ? decodeUtf8(bytes) : undefined
}

const mapValues = <T>(record: Readonly<Record<string, T>>, map: (value: T) => T): Record<string, T> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]))

/** Lists the values of a Secret as text. A binary value stays in base64. */
export function listSecretTexts(secret: ApiObject): string[] {
  const { data, stringData } = secret as SecretValues
  const decoded = Object.values(data ?? {}).map((value) => decodeText(String(value)) ?? String(value))
  return [...decoded, ...Object.values(stringData ?? {}).map(String)]
}

export class PlaceholderWriter {
  private readonly redactor: SecretRedactor
  private readonly isSelected: (value: string) => boolean
  private readonly placeholders = new Map<string, string>()
  /** These texts are not searched again, which would find the frame of a PEM block in them. */
  private readonly finished = new Set<string>()
  private keepsHelmReleases = false

  /**
   * @param redactor Must have learned the whole run. It finds the values that stand outside Secrets.
   * @param isSelected Limits the values to replace.
   */
  constructor(redactor: SecretRedactor, isSelected: (value: string) => boolean = () => true) {
    this.redactor = redactor
    this.isSelected = isSelected
  }

  /** Returns a copy of a recording with placeholders. Its step counts are those of the original run. */
  replaceRecording<S>(recording: Recording<S>): Recording<S> {
    this.keepsHelmReleases = false
    // An attachment, such as a rendered chart, is only for the test's code.
    const operations = recording.operations.filter(({ operation }) => operation.op !== 'attach')
    return this.replaceData({ ...recording, operations })
  }

  /**
   * For a test that is still running. Attachments and Helm's stored releases stay, because the next Helm command reads
   * them. The recording of that run therefore needs `replaceRecording` too.
   */
  replaceOperation(operation: ExternalOperation): ExternalOperation {
    if (operation.op === 'attach') return operation
    this.keepsHelmReleases = true
    return this.replaceData(operation)
  }

  /**
   * Returns a copy of JSON data with placeholders. Secrets are recognized by their structure, because a search of the
   * text misses short and common values.
   */
  replaceData<T>(data: T): T {
    const replacer = trackUserFields((key, item, isUserField, holder) => {
      if (typeof item === 'string')
        return !isUserField && STRUCTURAL_FIELD.test(key) ? item : this.replaceText(item, key, holder)
      if (!isRecord(item)) return item
      if (item['kind'] === 'Secret') return this.replaceBody(item)
      if (isUserField) return item
      if (item['resource'] === 'secrets' && 'body' in item) return { ...item, body: this.replaceBody(item['body']) }
      return item['command'] === 'line' ? this.replaceLine(item as unknown as KubectlCommandLine) : item
    })
    return JSON.parse(JSON.stringify(data, replacer))
  }

  private replaceValue(text: string): string {
    const value = text.trim()
    if (value === '' || PLACEHOLDER.test(value) || this.finished.has(text) || !this.isSelected(value)) return text
    if (this.keepsHelmReleases && value.startsWith(HELM_RELEASE_START)) return text
    const placeholder = this.placeholders.get(value) ?? createPlaceholder(value, this.placeholders.size + 1)
    this.placeholders.set(value, placeholder)
    return this.finish(text.replace(value, () => placeholder))
  }

  private finish(text: string): string {
    this.finished.add(text)
    return text
  }

  private replaceEncoded(encoded: string): string {
    const text = decodeText(encoded) ?? encoded
    const replaced = this.replaceValue(text)
    return replaced === text ? encoded : this.finish(encodeBase64(replaced))
  }

  private replaceText(text: string, key = '', holder?: object): string {
    if (this.finished.has(text)) return text
    // `kubectl apply` copies a Secret into an annotation.
    if (hasSecretManifest(text) && isJson(text)) return this.replaceManifests(text)
    return replaceRanges(text, this.redactor.findFieldSecrets(key, text, holder), (found) => {
      const decoded = decodeText(found)
      const isEncoded = decoded !== undefined && this.redactor.findSecrets(decoded).length > 0
      return isEncoded ? this.replaceEncoded(found) : this.replaceValue(found)
    })
  }

  /** Replaces the values in a Secret, or in a patch of one. */
  private replaceBody(body: unknown): unknown {
    if (Array.isArray(body)) return body.map((operation) => this.replacePatchOperation(operation))
    if (!isRecord(body)) return body
    return Object.fromEntries(Object.entries(body).map(([field, value]) => [field, this.replaceField(field, value)]))
  }

  private replacePatchOperation(operation: unknown): unknown {
    if (!isRecord(operation) || !('value' in operation)) return operation
    const [, field = ''] = String(operation['path']).split('/')
    return { ...operation, value: this.replaceField(field, operation['value']) }
  }

  private replaceField(field: string, value: unknown): unknown {
    if ((field !== 'data' && field !== 'stringData') || value === null || value === undefined) return value
    if (isRecord(value)) return mapValues(value, (each) => this.replaceField(field, each))
    return field === 'data' ? this.replaceEncoded(String(value)) : this.replaceValue(String(value))
  }

  private replaceManifests(text: string): string {
    const documents = splitDocuments(text).map((document) => {
      if (!hasSecretManifest(document)) return this.replaceText(document)
      const manifest = tryParse(document)
      // Nothing says where the values of a malformed Secret are.
      if (manifest === undefined) return this.replaceValue(document)
      const json = JSON.stringify(this.replaceData(manifest))
      // Without the comment, a reader would take a YAML file that begins with this document for JSON.
      return isJson(text) ? json : `\n# With placeholders\n${json}\n`
    })
    return this.finish(documents.join('---'))
  }

  private replaceLine(line: KubectlCommandLine): KubectlCommandLine {
    const sent = new Set(listSentSecrets(line).flatMap(listSecretTexts))
    const isPatch = line.argv.includes('patch') && sent.size > 0
    const replaceInput = (text: string, replaceOther: (text: string) => string): string => {
      if (sent.has(text)) return this.replaceValue(text)
      if (hasSecretManifest(text)) return this.replaceManifests(text)
      const patch = isPatch ? tryParse(text) : undefined
      return isObjectLike(patch) ? JSON.stringify(this.replaceBody(patch)) : replaceOther(text)
    }
    const replaceAssignments = (text: string): string =>
      text.replaceAll(ASSIGNMENT, (all, key, value) => (sent.has(value) ? key + this.replaceValue(value) : all))
    const replaceContent = (text: string): string => replaceInput(text, replaceAssignments)
    const replaceFile = (file: KubectlFile): KubectlFile =>
      typeof file === 'string' ? replaceContent(file) : mapValues(file, replaceContent)

    const suffixes = listSecretSuffixes(line)
    const argv = line.argv.map((argument, i) => {
      const suffix = suffixes[i] ?? ''
      const replaced = replaceInput(suffix, (text) => this.replaceValue(text))
      return argument.slice(0, argument.length - suffix.length) + replaced
    })
    return {
      ...line,
      argv,
      text: suffixes.some(Boolean) ? formatCommandLine(argv) : line.text,
      ...(line.stdin !== undefined && { stdin: replaceContent(line.stdin) }),
      ...(line.files !== undefined && { files: mapValues(line.files, replaceFile) }),
    }
  }
}

/** Keeps the form of a value where Kubernetes checks it. */
function createPlaceholder(value: string, number: number): string {
  const toBlock = ([, type]: RegExpMatchArray) => `-----BEGIN ${type}-----\nplaceholder${number}\n-----END ${type}-----`
  const blocks = [...value.matchAll(PEM_START)].map(toBlock)
  return omitDockerLogins(value) ?? (blocks.length > 0 ? blocks.join('\n') : `placeholder-${number}`)
}

/** Returns a Docker configuration without its logins, because the kubelet needs the registries in a pull secret. */
function omitDockerLogins(value: string): string | undefined {
  const config: unknown = value.startsWith('{') && isJson(value) ? JSON.parse(value) : undefined
  if (!isRecord(config) || !isRecord(config['auths'])) return undefined
  return JSON.stringify({ auths: mapValues(config['auths'], () => ({})) })
}
