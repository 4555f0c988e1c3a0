/** Takes the place of `elkjs/lib/elk.bundled.js` in the page's bundle, and runs ELK in a Web Worker. */
import ElkClient, { type ELKConstructorArguments } from 'elkjs/lib/elk-api.js'
import type { ElkConstructor } from '#runtime/diagrams/elk'

let worker: Worker | undefined

/** Starts the worker, unless it is running. */
export function startLayoutWorker(): Worker {
  if (worker !== undefined) return worker
  const code = document.getElementById('layout-worker')?.textContent ?? ''
  worker = new Worker(URL.createObjectURL(new Blob([code], { type: 'text/javascript' })))
  return worker
}

export default class WorkerElk extends (ElkClient as unknown as ElkConstructor) {
  constructor(options: ELKConstructorArguments) {
    super({ ...options, workerFactory: startLayoutWorker })
  }
}
