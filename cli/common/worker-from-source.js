/** The entry point of a `BlockingWorker` when the CLI runs from source. Threads do not inherit module hooks. */
import { workerData } from 'node:worker_threads'
import { register } from 'tsx/esm/api'

register()
await import(`../../${workerData.entry}.ts`)
