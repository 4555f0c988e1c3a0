import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'

const bytes = Buffer.from('één\r\ntwo\n\nlast')
const input = Readable.from([bytes.subarray(0, 1), bytes.subarray(1, 6), bytes.subarray(6)])
for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) console.log([line])
console.log(await json(Readable.from(['{"a"', ':1}'])))
