/**
 * The entry of the worker thread that runs one process of the user's Node.js program in a simulated pod. It first
 * replaces everything through which Node.js reaches the outside, such as clocks, randomness, the network and files,
 * with versions that the simulation controls. It then runs the program on the real Node.js.
 */
import { installActors } from './actors.ts'
import { installClock } from './clock.ts'
import { installContainment } from './containment.ts'
import { installCrypto } from './crypto.ts'
import { installEventLoop, startEventLoop } from './event-loop.ts'
import { installFiles } from './files/index.ts'
import { installHttpClocks } from './http-clocks.ts'
import { exchange } from './kernel.ts'
import { installLifecycle } from './lifecycle.ts'
import { installMessagePorts } from './message-ports.ts'
import { installMetrics } from './metrics.ts'
import { runMain } from './modules.ts'
import { installNetwork } from './network/index.ts'
import { installOs } from './os.ts'
import { installStackTraces } from './places.ts'
import { installArgv0, installProcess } from './process.ts'
import { installRealms } from './realm.ts'
import { installZlib } from './zlib.ts'

try {
  // Node's modules copy from the bindings as they load, so the parts that load no module come first.
  installClock()
  installHttpClocks()
  installMetrics()
  installOs()
  installCrypto()
  installZlib()
  installRealms()
  installProcess()
  installLifecycle()
  installEventLoop()
  installMessagePorts()
  installActors()
  installNetwork()
  installFiles()
  installContainment()
  installStackTraces()
  installArgv0()
  startEventLoop(runMain)
} catch (error) {
  exchange({ type: 'failure', message: error instanceof Error ? error.message : String(error) })
}
