import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createLogger, format, transports } from 'winston'

const filename = `${process.env.DATA}/logs/app.log`
const file = new transports.File({ filename })
const logger = createLogger({ format: format.json(), transports: [new transports.Console(), file] })
await once(file, 'open')
logger.info('paid', { order: 1 }).end()
process.on('exit', () => console.log(readFileSync(filename, 'utf8')))
