/** What a program can measure about itself. Code takes no simulated time, so the values are those of a small, idle process. */
import type { RecordableHistogram } from 'node:perf_hooks'
import { getBinding, replace, requireBuiltin, whenLoaded, wrap } from './internals.ts'
import { assume, getUptimeMs } from './kernel.ts'

interface HistogramModule {
  createHistogram(): RecordableHistogram
  readonly kHandle: symbol
}

const MEMORY_USAGE = { rss: 50e6, heapTotal: 20e6, heapUsed: 10e6, external: 1e6, arrayBuffers: 1e5 }
const HEAP_LIMIT_BYTES = 2 * 2 ** 30
export const TOTAL_MEMORY_BYTES: number = 4 * 2 ** 30
export const FREE_MEMORY_BYTES: number = TOTAL_MEMORY_BYTES - MEMORY_USAGE.rss

/** Returns a function that gives a fixed value in place of a measurement, and reports that. */
export function readFixed<T>(name: string, value: T): () => T {
  return () => {
    assume(`reads ${name}`)
    return JSON.parse(JSON.stringify(value))
  }
}

const toZeros = (fields: object): object => Object.fromEntries(Object.keys(fields).map((name) => [name, 0]))

export function installMetrics(): void {
  const { rss } = MEMORY_USAGE
  replace(process, {
    memoryUsage: Object.assign(readFixed('process.memoryUsage', MEMORY_USAGE), {
      rss: readFixed('process.memoryUsage', rss),
    }),
    cpuUsage: readFixed('process.cpuUsage', { user: 0, system: 0 }),
    threadCpuUsage: readFixed('process.threadCpuUsage', { user: 0, system: 0 }),
    resourceUsage: readFixed('process.resourceUsage', {
      ...toZeros(process.resourceUsage()),
      maxRSS: Math.round(rss / 1024),
    }),
    constrainedMemory: readFixed('process.constrainedMemory', 0),
    availableMemory: readFixed('process.availableMemory', FREE_MEMORY_BYTES),
  })
  // Loaders of addons read the host's C library from a report. The rest of it, such as the environment, is withheld.
  wrap(getBinding('report'), 'getReport', (getReport, args) => {
    const { header, sharedObjects } = JSON.parse(String(getReport(...args)))
    assume('reads process.report')
    return JSON.stringify({
      header: { glibcVersionRuntime: header.glibcVersionRuntime },
      sharedObjects: sharedObjects.filter((path: string) => path.includes('musl')),
    })
  })
  // These fill the arrays from which `node:v8` reads its statistics, which so remain 0.
  replace(getBinding('v8'), {
    updateHeapStatisticsBuffer() {},
    updateHeapSpaceStatisticsBuffer() {},
    updateHeapCodeStatisticsBuffer() {},
  })
  whenLoaded('v8', patchHeapStatistics)
  installLoopMetrics()
}

function patchHeapStatistics(v8: typeof import('node:v8')): void {
  const { heapTotal, heapUsed } = MEMORY_USAGE
  replace(v8, {
    getHeapStatistics: readFixed('v8.getHeapStatistics', {
      ...v8.getHeapStatistics(),
      total_heap_size: heapTotal,
      total_physical_size: heapTotal,
      total_available_size: HEAP_LIMIT_BYTES - heapUsed,
      used_heap_size: heapUsed,
      heap_size_limit: HEAP_LIMIT_BYTES,
    }),
    getHeapSpaceStatistics: readFixed('v8.getHeapSpaceStatistics', [
      {
        space_name: 'old_space',
        space_size: heapTotal,
        space_used_size: heapUsed,
        space_available_size: heapTotal - heapUsed,
        physical_space_size: heapTotal,
      },
    ]),
  })
}

function installLoopMetrics(): void {
  const binding = getBinding('performance')
  // The performance entries that come from C++, for garbage collections and HTTP/2, have real times.
  wrap(binding, 'setupObservers', (setupObservers) => setupObservers(() => {}))
  // Later releases of Node 26 have one function in place of two.
  if ('updateGarbageCollectionTracking' in binding) replace(binding, { updateGarbageCollectionTracking() {} })
  else replace(binding, { installGarbageCollectionTracking() {}, removeGarbageCollectionTracking() {} })
  replace(binding, {
    loopIdleTime: getUptimeMs,
    uvMetricsInfo: () => [0, 0, 0],
    createELDHistogram: createDelayHistogram,
  })
  whenLoaded('internal/perf/event_loop_utilization', (exports: object) => replace(exports, { eventLoopUtilization }))
  whenLoaded<{ RecordableHistogram: { prototype: object } }>('internal/histogram', ({ RecordableHistogram }) => {
    const lastTimesMs = new WeakMap<object, number>()
    replace(RecordableHistogram.prototype, {
      recordDelta(this: RecordableHistogram) {
        const lastMs = lastTimesMs.get(this)
        if (lastMs !== undefined) this.record(Math.max(1, Math.round((getUptimeMs() - lastMs) * 1e6)))
        lastTimesMs.set(this, getUptimeMs())
      },
    })
  })
}

function eventLoopUtilization(later?: { idle: number }, earlier?: { idle: number }): object {
  const idle = later && earlier ? later.idle - earlier.idle : getUptimeMs() - (later?.idle ?? 0)
  return { idle, active: 0, utilization: 0 }
}

/** Node records the time between the runs of a timer, which in an idle process is the timer's period. */
function createDelayHistogram(resolutionMs: number): object {
  assume('reads perf_hooks.monitorEventLoopDelay')
  const { createHistogram, kHandle } = requireBuiltin<HistogramModule>('internal/histogram')
  const histogram = createHistogram()
  histogram.record(resolutionMs * 1e6)
  // The sample survives a reset, because libraries take an empty histogram for a blocked loop.
  return Object.assign(Reflect.get(histogram, kHandle), { start() {}, stop() {}, reset() {} })
}
