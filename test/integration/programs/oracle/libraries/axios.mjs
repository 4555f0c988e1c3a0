import { createServer } from 'node:http'
import { gzipSync } from 'node:zlib'
import axios from 'axios'

const server = createServer(async (request, response) => {
  if (request.url === '/slow') return
  if (request.url === '/missing') return response.writeHead(404).end()
  if (request.url === '/moved') return response.writeHead(307, { location: '/echo' }).end()
  const body = Buffer.concat(await request.toArray())
  response.writeHead(200, { 'content-type': 'application/json', 'content-encoding': 'gzip' }).end(gzipSync(body))
})
server.listen(0, async () => {
  const client = axios.create({ baseURL: `http://127.0.0.1:${server.address().port}`, proxy: false })
  const report = (error) => console.log(error.code, error.message)
  console.log((await client.post('/moved', { count: 2 })).data)
  await client.get('/missing').catch(report)
  await client.get('/slow', { timeout: 20 }).catch(report)
  await client.get('http://127.0.0.1:1').catch(report)
  server.close()
})
