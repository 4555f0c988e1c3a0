// A stand-in for a durable event log. GET streams it from the offset `x-from`, or else from now.
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { load, save } from './disk.mjs'

const events = load([])
const followers = new Set()
const broadcast = (line) => followers.forEach((follower) => follower.write(`${line}\n`))
setInterval(broadcast, 2_000, '')

createServer(async (request, response) => {
  if (request.method === 'GET') {
    response.write(`${events.slice(Number(request.headers['x-from'] ?? events.length)).join('\n')}\n`)
    followers.add(response.on('close', () => followers.delete(response)))
    return
  }
  const event = await text(request).catch(() => '')
  if (event === '') return response.writeHead(500).end()
  events.push(event)
  save(events)
  broadcast(event)
  response.writeHead(201).end()
}).listen(80)
