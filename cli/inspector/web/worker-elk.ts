/** Takes the place of `elkjs/lib/elk.bundled.js` in the page's bundle, and runs ELK in a Web Worker. */
import ElkClient, { type ELK, type ELKConstructorArguments, type ElkNode } from 'elkjs/lib/elk-api.js'
import type { ElkConstructor } from '#runtime/diagrams/elk'

/** The exports of `layout-worker.ts`, once the page has run it. */
declare const orreryLayoutWorker: { readonly elk: { readonly Worker: new () => Worker } }

const readWorkerCode = (): string => document.getElementById('layout-worker')?.textContent ?? ''

function startWebWorker(): Promise<Worker> {
  return new Promise((resolve, reject) => {
    const worker = new Worker(URL.createObjectURL(new Blob([readWorkerCode()], { type: 'text/javascript' })))
    worker.addEventListener('message', () => resolve(worker))
    worker.addEventListener('error', reject)
  })
}

/** A server that hosts reports, such as that of a CI system, may add a Content Security Policy that forbids workers. */
function imitateWorkerOnPage(): Worker {
  const script = document.createElement('script')
  script.textContent = readWorkerCode()
  document.head.append(script)
  return new orreryLayoutWorker.elk.Worker()
}

let startedWorker: Promise<Worker> | undefined

/** Starts the worker, unless it is running. */
export function startLayoutWorker(): Promise<Worker> {
  startedWorker ??= startWebWorker().catch(imitateWorkerOnPage)
  return startedWorker
}

export default class WorkerElk {
  private readonly client: Promise<ELK>

  constructor(options: ELKConstructorArguments) {
    const Client = ElkClient as unknown as ElkConstructor
    this.client = startLayoutWorker().then((worker) => new Client({ ...options, workerFactory: () => worker }))
  }

  async layout(graph: ElkNode): Promise<ElkNode> {
    return (await this.client).layout(graph)
  }
}
