import { EventEmitter, errorMonitor, on, once } from 'node:events'

const emitter = new EventEmitter().on(errorMonitor, (error) => console.log('monitor', error.message))
setImmediate(() => emitter.emit('error', new Error('broken')))
await once(emitter, 'ready').catch((error) => console.log('rejected', error.message))
setImmediate(() => [1, 2, 3].map((value) => emitter.emit('value', value)))
for await (const [value] of on(emitter, 'value')) {
  console.log(value)
  if (value === 2) break
}
console.log(emitter.listenerCount('value'), emitter.listenerCount('error'))
