/** Runs main.mjs of the working directory, alone and in a cluster, and prints what identifies both runs. */
import { loadProgram } from '#cli/programs/load-program'
import { createCluster } from '#machines/index'
import { formatTraceRecord } from '#runtime/inspect/log'
import { DrivenProgram } from '#test/support/program-instance'
import { createLogHasher } from '../determinism/digest.ts'

const program = await loadProgram('main.mjs')
const { effects } = new DrivenProgram(program).start().run()
const cluster = createCluster({ nodes: 1, images: [{ image: 'app', program }] })
const { line, hex } = createLogHasher()
cluster.system.observers.trace.subscribe((record) => line(formatTraceRecord(record)))
cluster.kubectl('run app --image=app --restart=Never')
cluster.run('30s')
const { phase } = cluster.pod('app')
console.log(JSON.stringify({ effects, phase, log: cluster.logs('app'), hashes: [program.hash, hex()] }))
