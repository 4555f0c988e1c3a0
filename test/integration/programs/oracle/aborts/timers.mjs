import { setInterval as every, setTimeout as sleep } from 'node:timers/promises'

const report = (error) => console.log(error.name, error.code, error.cause.name)
await sleep(60_000, undefined, { signal: AbortSignal.timeout(5) }).catch(report)
const controller = new AbortController()
try {
  for await (const value of every(20, 'tick', { signal: controller.signal })) {
    console.log(value)
    controller.abort()
  }
} catch (error) {
  report(error)
}
