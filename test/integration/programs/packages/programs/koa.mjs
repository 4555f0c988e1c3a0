import { Readable } from 'node:stream'
import Koa from 'koa'
import { printResponse, serve } from '../support/http.mjs'

const app = new Koa({ asyncLocalStorage: true })
app.use(async (context) => {
  context.assert(context.query.user, 401)
  await new Promise((resolve) => setTimeout(resolve, 5))
  context.body = Readable.from(['hello ', app.currentContext.query.user])
})
const server = await serve(app.callback())
await printResponse('/?user=ada')
await printResponse('/')
server.close()
