import { randomUUID } from 'node:crypto'
import { startService } from './service.mjs'

// A charge that is repeated after a crash gets another key, so it looks like a new one.
startService(() => randomUUID())
