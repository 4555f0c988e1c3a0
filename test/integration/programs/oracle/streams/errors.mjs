import { PassThrough } from 'node:stream'
import { finished } from 'node:stream/promises'

const ended = new PassThrough().on('error', (error) => console.log(error.code))
ended.end().write('late')
await finished(new PassThrough().destroy()).catch((error) => console.log(error.code))
