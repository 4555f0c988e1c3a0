import pino from 'pino'

pino({ transport: { target: 'pino/file' } }).info('started')
