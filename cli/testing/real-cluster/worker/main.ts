/** The thread that talks to a real cluster while the test's thread is blocked. */
import { getErrorMessage } from '#actor-model/base/error-message'
import { connectToParent } from '../../../common/blocking-worker.ts'
import { readClock, type WorkerCommand, type WorkerMessage } from '../protocol.ts'
import { Session } from './session.ts'

const { send, onCommand } = connectToParent<WorkerCommand, WorkerMessage>()
let session: Session

// Calls, watches, commands and the heartbeat all report a broken connection by throwing.
const fail = (error: unknown): void => send({ type: 'failure', message: getErrorMessage(error) })
process.on('uncaughtException', fail)
process.on('unhandledRejection', fail)

onCommand(async (command) => {
  if (command.type === 'open') {
    session = new Session(command.options, (event) => send({ type: 'event', event, clockMs: readClock() }))
    return
  }
  send({ type: 'reply', id: command.id, value: await Reflect.apply(session[command.method], session, command.args) })
})
