/**
 * Finds the redactor for a cluster's reports and errors, and teaches it the cluster's secrets. A redactor replaces the
 * secret values that it knows in any text. It learns them from the Secrets in etcd, and from commands and requests,
 * because a Secret that the API server has rejected can still appear in an error. A test has only one redactor, so that
 * no output shows what another hides.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { tryCall } from '#actor-model/base/try-call'
import { memoizeByText } from '#base/collections/memoize'
import type { Credential } from '#base/credential-settings'
import type { MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { getLatestKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { listBodySecrets, listSecretSuffixes, listSentSecrets, tryParse } from '#machines/kubectl/secret-data'
import type { ApiRequest } from '#protocol/api'
import type { KubectlCommand, KubectlInput } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import type { ActorSystem, ExternalOperation } from '#runtime/actor-system/actor-system'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { listTextCredentials, TEXT_HINT } from './credential-text.ts'
import { learnNotedSecrets } from './noted-secrets.ts'
import { listArgumentCredentials, listPlainCredentials } from './plain-credentials.ts'
import { findTestRedactor, SecretRedactor, type SecretValues } from './redact.ts'

/** What a redactor has already read. Forks share most of it. */
interface Progress {
  keys: MvccStore['keys']
  readonly operations: WeakSet<ExternalOperation>
}

const redactorsBySystem = new WeakMap<ActorSystem, SecretRedactor>()
const progressByRedactor = new WeakMap<SecretRedactor, Progress>()

/**
 * Returns the redactor of the running test. Where no runner of ours says when a test begins, each cluster counts as one.
 *
 * @param cluster The redactor learns what it stores and what it has been sent, which may precede the test.
 */
export function getRedactor(cluster?: ClusterHosts): SecretRedactor {
  const ofTest = findTestRedactor()
  if (cluster === undefined) return ofTest ?? new SecretRedactor()
  const redactor = ofTest ?? redactorsBySystem.get(cluster.system) ?? new SecretRedactor()
  if (ofTest === undefined) redactorsBySystem.set(cluster.system, redactor)
  learnCluster(redactor, cluster)
  return redactor
}

export function learnCluster(redactor: SecretRedactor, { system, options }: ClusterHosts): void {
  const progress: Progress = progressByRedactor.get(redactor) ?? { keys: SortedMap.of(), operations: new WeakSet() }
  progressByRedactor.set(redactor, progress)
  const keys = findLatestEtcdStore(system, listCurrentEtcdMembers(system, options))?.keys ?? progress.keys
  keys.differences(progress.keys, (_, history) => {
    const value = history && getLatestKeyVersion(history).value
    if (value) redactor.learnObject(value as ApiObject)
  })
  progress.keys = keys
  learnNotedSecrets(redactor, system)
  for (const { operation } of system.hasRecording ? system.recordedOperations : []) {
    if (!progress.operations.has(operation)) learnOperation(redactor, operation)
    progress.operations.add(operation)
  }
}

/** Learns what a script sends, which may never be stored. A recording has these operations too. */
export function learnOperation(redactor: SecretRedactor, operation: ExternalOperation): void {
  const command = findKubectlCommand(operation)
  if (command !== undefined) return learnCommand(redactor, command)
  for (const secret of listOperationSecrets(operation)) redactor.learnObject(secret)
  if (operation.op === 'call') redactor.learnCredentials(listPlainCredentials(operation.event))
}

function findKubectlCommand(operation: ExternalOperation): KubectlCommand | undefined {
  const isKubectl = operation.op === 'spawn' && ['kubectl', 'kubectl-apply'].includes(operation.machine)
  return isKubectl ? (operation.input as KubectlInput).command : undefined
}

/** Returns the Secret data and the credentials that a command or a request sends, as Secrets without names. */
export function listOperationSecrets(operation: ExternalOperation): ApiObject[] {
  const command = findKubectlCommand(operation)
  if (command !== undefined) return listSentSecrets(command)
  const isRequest = operation.op === 'call' && operation.event.type === 'api.request'
  return isRequest ? listRequestSecrets(operation.event as ApiRequest) : []
}

const MAX_CACHED_BYTES = 16 * 2 ** 20

/** Lists the credentials in manifests, or in any other file that a command reads. */
export const listInputCredentials = memoizeByText((text): readonly Credential[] => {
  if (!TEXT_HINT.test(text)) return []
  // A text may only look like YAML, and have an alias that cannot be resolved.
  const manifests = /\bmetadata["']?:/.test(text) ? tryCall(() => tryParse(text)) : undefined
  return manifests === undefined ? listTextCredentials(text) : listPlainCredentials(manifests)
}, MAX_CACHED_BYTES)

function listCommandCredentials(command: KubectlCommand): readonly Credential[] {
  if (command.command === 'apply') return listPlainCredentials(command.objects.map(({ object }) => object))
  if (command.command !== 'line') return []
  const { argv, stdin = '', files = {} } = command
  const texts = Object.values(files).flatMap((file) => (typeof file === 'string' ? file : Object.values(file)))
  return [...listArgumentCredentials(argv), ...[stdin, ...texts].flatMap(listInputCredentials)]
}

/** Learns the credentials in a command and the values that it gives to a Secret, which an error or a dry run may print. */
export function learnCommand(redactor: SecretRedactor, command: KubectlCommand): void {
  const secrets = listSentSecrets(command)
  for (const secret of secrets) redactor.learnObject(secret)
  redactor.learnCredentials(listCommandCredentials(command))
  if (command.command === 'apply') for (const { object } of command.objects) redactor.learnNames(object)
  if (command.command !== 'line') return
  // The value of a pair has already been judged by its key, which says whether it is a port.
  const values = secrets.flatMap((secret) => Object.values((secret as SecretValues).stringData ?? {}))
  for (const text of listSecretSuffixes(command)) if (!values.includes(text)) redactor.addValue(text)
}

/** Returns the Secret data and the credentials of Helm in a request, as Secrets without names. */
export function listRequestSecrets({ resource, verb, body, helmCommand }: ApiRequest): ApiObject[] {
  const sendsSecret = resource === 'secrets' && !verb.startsWith('delete')
  return [...(sendsSecret ? listBodySecrets(body) : []), ...listBodySecrets(helmCommand?.secretValues)]
}
