/**
 * The thread that runs Helm's process while the simulation's thread is blocked in `runHelm`. It also listens on the
 * port of the view, which is the read-only API server that Helm talks to, and passes each GET to the simulation's
 * thread for an answer.
 */

import { randomUUID, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { LIMITS } from '#actor-model/options/limits'
import { FILE_SIZE_EXCESS } from '#manifests/size-limits'
import type { HelmOutput } from '#runtime/cluster/helm/program'
import { connectToParent } from '../common/blocking-worker.ts'
import { ProcessGroup } from '../common/process-group.ts'
import { HELM_TIMEOUT_MS, type HelmThreadCommand, type HelmThreadEvent } from './protocol.ts'

type RunCommand = Extract<HelmThreadCommand, { type: 'run' }>

const { send, onCommand } = connectToParent<HelmThreadCommand, HelmThreadEvent>()

const sendError = ({ message }: Error): void => send({ type: 'error', message })
process.on('uncaughtException', sendError)

const responses = new Map<number, ServerResponse>()
let lastRequestId = 0

function isAuthorized({ headers }: IncomingMessage, credential: string): boolean {
  const actual = Buffer.from(headers.authorization ?? '')
  const expected = Buffer.from(`Basic ${btoa(credential)}`)
  return actual.length === expected.length && timingSafeEqual(actual, expected)
}

function forwardRequest(request: IncomingMessage, response: ServerResponse, credential: string): void {
  if (!isAuthorized(request, credential)) return void response.writeHead(401).end()
  if (request.method !== 'GET') return void response.writeHead(403).end('the view of the cluster is read-only')
  const id = ++lastRequestId
  responses.set(id, response)
  send({ type: 'request', id, request: { path: request.url ?? '', accept: request.headers.accept ?? '' } })
}

function execHelm({ args, env }: RunCommand): Promise<HelmOutput> {
  return new Promise((resolve, reject) => {
    const output = { stdout: '', stderr: '' }
    const group = new ProcessGroup(['helm', ...args], env, {
      onOutput(stream, text) {
        if (output[stream].length > LIMITS.fileSize.max) return
        output[stream] += text
        if (output[stream].length > LIMITS.fileSize.max) void stop(`its output ${FILE_SIZE_EXCESS}`)
      },
      onExit(exitCode, signal) {
        clearTimeout(timer)
        if (exitCode === null) reject(new Error(`it has ended with ${signal}`))
        else resolve({ exitCode, ...output })
      },
    })
    const stop = async (problem: string): Promise<void> => {
      clearTimeout(timer)
      await group.kill()
      reject(new Error(problem))
    }
    const timer = setTimeout(stop, HELM_TIMEOUT_MS, `it has not ended within ${HELM_TIMEOUT_MS / 1_000}s of real time`)
  })
}

/** The port and the credential last for one call of Helm. */
async function runWithView(command: RunCommand): Promise<HelmOutput> {
  const credential = `helm:${randomUUID()}`
  const server = createServer((request, response) => forwardRequest(request, response, credential))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    const { port } = server.address() as AddressInfo
    // client-go sends the credentials of a kubeconfig's user only over TLS, whose keys cost more time than a plan.
    const config = {
      clusters: [{ name: 'view', cluster: { server: `http://${credential}@127.0.0.1:${port}` } }],
      contexts: [{ name: 'view', context: { cluster: 'view' } }],
      'current-context': 'view',
    }
    writeFileSync(command.kubeconfig, JSON.stringify(config), { mode: 0o600 })
    return await execHelm(command)
  } finally {
    server.close().closeAllConnections()
    responses.clear()
  }
}

onCommand((command) => {
  if (command.type === 'run')
    return void runWithView(command).then((output) => send({ type: 'exited', output }), sendError)
  const { code, headers, body, bytes } = command.response
  responses
    .get(command.id)
    ?.writeHead(code, headers)
    .end(bytes ?? body)
  responses.delete(command.id)
})
