import { startService } from './service.mjs'

startService((order) => order.id)
