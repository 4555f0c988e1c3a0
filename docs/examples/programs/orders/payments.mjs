/** A stand-in for a payment provider. It charges at once, and holds its responses until the test posts to /confirm. */
import { createServer } from 'node:http'

const charges = new Set()
const waiting = []

createServer((request, response) => {
  if (request.url === '/charges' && request.method === 'POST') {
    charges.add(request.headers['idempotency-key'])
    waiting.push(response)
    return
  }
  if (request.url === '/confirm') for (const each of waiting.splice(0)) each.writeHead(201).end()
  response.end(String(charges.size))
}).listen(8080)
