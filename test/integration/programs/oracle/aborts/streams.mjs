import { EventEmitter, once } from 'node:events'
import { PassThrough } from 'node:stream'
import { pipeline } from 'node:stream/promises'

const report = (error) => console.log(error.name, error.code)
const work = setInterval(() => {}, 1000)
await pipeline(new PassThrough(), new PassThrough(), { signal: AbortSignal.timeout(2) }).catch(report)
await once(new EventEmitter(), 'never', { signal: AbortSignal.timeout(2) }).catch(report)
clearInterval(work)
