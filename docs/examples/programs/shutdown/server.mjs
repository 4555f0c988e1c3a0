import { setTimeout as sleep } from 'node:timers/promises'
import express from 'express'

const app = express()
app.get('/healthz', (_, response) => response.send('ok'))
app.get('/report', async (_, response) => {
  await sleep(5_000)
  response.json({ rows: 3 })
})

export const server = app.listen(8080)
