import express from 'express'
import session from 'express-session'
import { printResponse, serve } from '../support/http.mjs'

const app = express().use(
  session({ secret: 'secret', resave: false, saveUninitialized: false, cookie: { maxAge: 60_000 } }),
)
app.get('/', (request, response) => {
  request.session.visits = (request.session.visits ?? 0) + 1
  response.json(request.session.visits)
})
const server = await serve(app)
const [cookie] = (await printResponse('/')).headers.get('set-cookie').split(';')
await printResponse('/', { headers: { cookie } })
server.close()
