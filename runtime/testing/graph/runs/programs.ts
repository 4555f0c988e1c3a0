/** Sample runs for a user's own programs. */

import type { Program, ProgramEffect, ProgramInstance } from '#protocol/program'
import { registerProgram } from '#protocol/program-registry'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { buildObject, buildPod } from '../manifests.ts'

/** Defines a program that is written directly against `ProgramInstance`, so that it needs no files and no thread. */
export function defineScriptedProgram(
  name: string,
  hash: string,
  createHandler: () => ProgramInstance['handle'],
): Program {
  const program = { name, hash, nodeVersion: '', source: { root: '', entry: name, alias: {} } }
  registerProgram(program, () => ({ isDisposed: false, handle: createHandler(), dispose() {} }))
  return program
}

const connect = (socket: number): ProgramEffect => ({
  type: 'socket.connect',
  socket,
  ip: '10.96.0.1',
  port: 443,
  host: '',
})

/** Reads and watches the Kubernetes API. */
const program = defineScriptedProgram('watcher.js', 'sample-watcher', () => (input, { files }) => {
  if (input.type === 'start') return [connect(1), connect(2)]
  if (input.type !== 'socket.connected') return []
  const { socket } = input
  const token = new TextDecoder().decode(files.read('/var/run/secrets/kubernetes.io/serviceaccount/token', 0, Infinity))
  const headers = { authorization: `Bearer ${token}` }
  return [{ type: 'http.request', socket, method: 'GET', path: `/api/v1/pods?watch=${socket === 2}`, headers }]
})

export const PROGRAM_OPTIONS: ClusterOptions = { nodes: 1, images: [{ image: 'watcher', program }] }

export function runProgramScenario(cluster: Cluster): void {
  cluster.apply(`
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: watcher}
roleRef: {kind: ClusterRole, name: view}
subjects: [{kind: ServiceAccount, name: default, namespace: default}]`)
  cluster.apply(buildPod('watcher', { image: 'watcher' }))
  cluster.run('10s')
  cluster.faults.inject({ kind: 'pause', pods: 'pod/watcher', duration: '1s' })
  cluster.kubectl.delete('pod/watcher')
  cluster.run('70s')
}

const EXISTING_CONFIG_MAPS = { empty: {}, filled: { data: { key: 'old' } }, immutable: { immutable: true } }
const creates = Object.keys(EXISTING_CONFIG_MAPS).map((name) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { key: 'new' },
}))

export const CREATED_KEYS_OPTIONS: ClusterOptions = { nodes: 1, images: [{ image: 'operator', creates }] }

/** A program writes a key into ConfigMaps that exist. */
export function runCreatedKeysScenario(cluster: Cluster): void {
  for (const [name, fields] of Object.entries(EXISTING_CONFIG_MAPS))
    cluster.apply(buildObject('v1', 'ConfigMap', name, fields))
  cluster.apply(buildPod('operator', { image: 'operator' }))
  cluster.run('10s')
}
