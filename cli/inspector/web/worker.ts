/** The entry point of the playground's Web Worker. */
import { Playground } from '../playground.ts'
import type { WorkerMessage } from '../protocol.ts'

const TICK_MS = 200

let playground = new Playground()
const post = (message: WorkerMessage): void => postMessage(message)

setInterval(() => {
  playground.tick(TICK_MS)
  post(playground.takeUpdate())
}, TICK_MS)
addEventListener('message', ({ data }) => {
  try {
    if (data.type === 'lesson') playground = new Playground(data.lesson)
    else playground.execute(data)
    post(playground.takeUpdate())
    post({ error: undefined })
  } catch (error) {
    post({ error: (error as Error).message })
  }
})
