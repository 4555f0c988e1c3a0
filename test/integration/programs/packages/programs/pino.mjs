import pino from 'pino'

const logger = pino(
  { base: null, timestamp: false, redact: ['card'] },
  pino.destination({ sync: false, minLength: 4096 }),
)
logger.child({ order: 1 }).info({ card: '4242' }, 'paid %d', 5)
logger.warn('flushed at the exit')
