import { createTerminus } from '@godaddy/terminus'
import { printResponse, serveUpstream } from '../support/http.mjs'

const server = await serveUpstream()
createTerminus(server, {
  healthChecks: { '/ready': async () => {} },
  beforeShutdown: () => printResponse('/ready'),
  onShutdown: async () => console.log('stopped'),
  useExit0: true,
})
await printResponse('/ready')
process.kill(process.pid, 'SIGTERM')
