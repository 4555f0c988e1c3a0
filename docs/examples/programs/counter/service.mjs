import { createServer, request } from 'node:http'
import { text } from 'node:stream/consumers'

export async function callStore(method, path, headers) {
  const response = await new Promise((resolve, reject) => {
    request(`http://store${path}`, { method, headers }, resolve).on('error', reject).end()
  })
  const { statusCode: status } = response
  const body = await text(response)
  if (status !== 200 && status !== 412) throw new Error(`the store responded with ${status}`)
  return { status, body }
}

export const read = async () => (await callStore('GET', '/')).body

export function serve(add) {
  createServer(async ({ url }, response) => {
    try {
      response.end(await (url === '/add' ? add() : read()))
    } catch {
      response.writeHead(503).end()
    }
  }).listen(8080)
}
