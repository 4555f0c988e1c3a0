import express from 'express'
import { printResponse, serve } from '../support/http.mjs'

const app = express().set('view engine', 'ejs').set('views', 'support')
const server = await serve(app.get('/', (_, response) => response.render('orders', { items: ['tea', '<milk>'] })))
await printResponse('/')
server.close()
