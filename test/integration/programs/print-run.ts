/** Runs main.mjs of the working directory in a pod, and prints what identifies the run. */
import { loadProgram } from '#cli/programs/load-program'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import { createCluster } from '#runtime/public-api/index'
import { createLogHasher } from '../determinism/digest.ts'

const program = await loadProgram('main.mjs')
const cluster = createCluster({ nodes: 1, images: [{ image: 'app', program }] })
const { line, hex } = createLogHasher()
cluster.system.observers.trace.subscribe((record) => line(formatTraceRecord(record)))
cluster.kubectl('run app --image=app --restart=Never')
cluster.run('70s')
const { phase } = cluster.pod('app')
console.log(JSON.stringify({ phase, log: cluster.logs('app'), hashes: [program.hash, hex()] }))
