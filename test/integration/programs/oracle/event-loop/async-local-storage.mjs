import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks'
import { setTimeout as sleep } from 'node:timers/promises'

const storage = new AsyncLocalStorage()
async function handle() {
  await sleep(2)
  await new Promise(setImmediate)
  await new Promise(process.nextTick)
  return storage.getStore()
}
console.log(await Promise.all([storage.run('a', handle), storage.run('b', handle)]), storage.getStore())
console.log(storage.run('bound', () => AsyncResource.bind(() => storage.getStore()))())
