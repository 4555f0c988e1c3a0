/** Runs the program in a folder while real sockets listen, and prints its effects and the sockets that it reached. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { loadProgram } from '#cli/programs/load-program'
import { DrivenProgram } from '#test/support/program-instance'

const folder = String(process.argv[2])
const reached: string[] = []
const pipe = createServer(() => reached.push('pipe')).listen(join(folder, 'socket'))
const tcp = createServer(() => reached.push('tcp')).listen(0, '127.0.0.1')
await once(tcp, 'listening')
const { port } = tcp.address() as AddressInfo
await once(createSocket('udp4', () => reached.push('udp')).bind(port, '127.0.0.1'), 'listening')

const program = new DrivenProgram(await loadProgram(join(folder, 'app/attempts.cjs')))
program.start({ cwd: '/app', args: [folder, String(port)], env: { NODE_NO_WARNINGS: '1' } }).run(1_000)
// Loopback delivers at once, so the listeners only need a turn of the event loop.
await setTimeout(10)
pipe.close()
const result = { reached, log: program.log, unsupported: program.listEffects('unsupported') }
process.stdout.write(JSON.stringify(result), () => process.exit())
