/**
 * Compares the CPU queue with a real single-threaded server on loopback, at half, once and twice its capacity.
 * It takes about 40 s, and needs a free core. On a busy machine, run it as `chrt -f 1 npm run bench -- overload`.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { get } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import type { ImageBehaviour } from '#api/meta/image-behaviour'
import { loadProgram } from '#cli/public-api/node'
import { addLatency, EMPTY_HISTOGRAM, summarizeLatency, type TrafficLatency } from '#machines/container/network/latency'
import { createCluster } from '#runtime/cluster/create'

const CPU_MS = 50
const SECONDS = 8
const TIMEOUT_MS = 2_000

/** Each request takes `CPU_MS` since the previous one, so that the time includes Node.js's own work for it. */
const SERVER = `
const readCpuMs = () => { const { user, system } = process.cpuUsage(); return (user + system) / 1000 }
let usedMs = 0
const server = require('node:http').createServer((request, response) => {
  if (request.url === '/warm-up') usedMs = readCpuMs()
  usedMs += ${CPU_MS}
  while (readCpuMs() < usedMs);
  response.end('ok')
})
server.listen(0, '127.0.0.1', () => process.stdout.write(String(server.address().port)))`

interface Measurement {
  readonly failed: number
  readonly latencyMs: TrafficLatency
  /** The time from the start until one more request has passed the queue, which shows the abandoned work. */
  readonly drainedMs: number
}

function sendRequest(url: string, timeoutMs: number): Promise<{ isOk: boolean; durationMs: number }> {
  const startMs = performance.now()
  return new Promise((resolve) => {
    const finish = (isOk: boolean) => resolve({ isOk, durationMs: performance.now() - startMs })
    const request = get(url, { agent: false, signal: AbortSignal.timeout(timeoutMs) })
    request.on('response', (response) => response.resume().on('end', () => finish(true)))
    request.on('error', () => finish(false))
  })
}

async function measureRealServer(perSecond: number): Promise<Measurement> {
  // V8's background threads would count as CPU time without blocking the server.
  const server = spawn(process.execPath, ['--single-threaded', '-e', SERVER], { stdio: ['ignore', 'pipe', 'inherit'] })
  try {
    const [port] = await once(server.stdout, 'data', { signal: AbortSignal.timeout(10_000) })
    const url = `http://127.0.0.1:${port}`
    for (let i = 0; i < 5; i++) await sendRequest(`${url}/warm-up`, TIMEOUT_MS)
    const startMs = performance.now()
    const requests = Array.from({ length: perSecond * SECONDS }, async (_, i) => {
      await setTimeout((1_000 * i) / perSecond)
      return sendRequest(url, TIMEOUT_MS)
    })
    await setTimeout(1_000 * SECONDS)
    if (!(await sendRequest(url, 30_000)).isOk) throw new Error('The server did not work off its queue within 30 s')
    const drainedMs = performance.now() - startMs
    const results = await Promise.all(requests)
    const histogram = results.reduce((sum, { durationMs }) => addLatency(sum, durationMs), EMPTY_HISTOGRAM)
    return { failed: results.filter(({ isOk }) => !isOk).length, latencyMs: summarizeLatency(histogram), drainedMs }
  } finally {
    server.kill()
  }
}

function measureSimulation(perSecond: number, profile: Partial<ImageBehaviour>): Measurement {
  const cluster = createCluster({
    nodes: 1,
    capacity: { cpu: '1' },
    images: [{ image: 'api', cpuPerRequest: CPU_MS, ...profile }],
  })
  cluster.kubectl('run api --image=api')
  cluster.waitForReady()
  const url = `http://${cluster.pod('api').object?.status?.podIP}`
  const traffic = cluster.traffic(url, { perSecond, requests: perSecond * SECONDS, timeout: TIMEOUT_MS })
  cluster.run(1_000 * SECONDS)
  const { durationMs } = cluster.request(url, { timeout: '30s' })
  return { failed: traffic.failed, latencyMs: traffic.latencyMs, drainedMs: 1_000 * SECONDS + durationMs }
}

function toRow(perSecond: number, { failed, latencyMs, drainedMs }: Measurement) {
  const round = (value: number) => Number(value.toFixed(1))
  const sent = perSecond * SECONDS
  return {
    sent,
    failed,
    'succeeded/s': round((sent - failed) / SECONDS),
    'worked off/s': round((1_000 * (sent + 1)) / drainedMs),
    'p50 ms': round(latencyMs.p50),
    'p99 ms': round(latencyMs.p99),
    'max ms': round(latencyMs.max),
  }
}

const program = await loadProgram('test/integration/programs/fixtures/ok-server.mjs')
const rows: Record<string, object> = {}
for (const load of [0.5, 1, 2]) {
  const perSecond = (load * 1_000) / CPU_MS
  rows[`${load}x real`] = toRow(perSecond, await measureRealServer(perSecond))
  rows[`${load}x profile`] = toRow(perSecond, measureSimulation(perSecond, {}))
  rows[`${load}x program`] = toRow(perSecond, measureSimulation(perSecond, { program }))
}
console.table(rows)
