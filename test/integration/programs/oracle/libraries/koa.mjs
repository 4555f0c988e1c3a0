import Koa from 'koa'
import { printResponses } from '../../fixtures/print-responses.mjs'

const app = new Koa().on('error', (error) => console.log(error.message))
app.use(async (context) => {
  if (context.path === '/broken') throw new Error('broken')
  if (context.method !== 'POST') return
  context.cookies.set('seen', '1')
  context.body = { ...context.query, ...JSON.parse(await context.req.toArray()) }
})
const server = app.listen(0, async () => {
  await printResponses(server.address().port)
  server.close(() => console.log('closed'))
})
