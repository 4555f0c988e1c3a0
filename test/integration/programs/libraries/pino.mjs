import pino from 'pino'

const logger = pino({ redact: ['password'] }).child({ service: 'api' })
logger.info({ password: 'secret' }, 'started')
setTimeout(() => logger.error(new Error('failed')), 1000)
