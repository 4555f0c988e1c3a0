/** Forwards a port to a Unix socket, and breaks on request. It needs a thread because the test's thread blocks. */
import { connect, createServer } from 'node:net'
import { parentPort, workerData } from 'node:worker_threads'

const sockets = new Set()
let state = 'up'
let pendingChange

function applyState(socket) {
  if (state === 'down') socket.destroy()
  else if (state === 'silent') socket.pause()
  else socket.resume()
}

function forward(from, to) {
  sockets.add(from)
  from.on('data', (data) => to.write(data)).on('error', () => undefined)
  from.on('close', () => {
    sockets.delete(from)
    to.end()
  })
  applyState(from)
}

const server = createServer({ noDelay: true }, (client) => {
  const upstream = connect(workerData)
  forward(client, upstream)
  forward(upstream, client)
})
server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port, []))
parentPort.on('message', (change) => {
  clearTimeout(pendingChange)
  pendingChange = setTimeout(() => {
    state = change.state
    sockets.forEach(applyState)
    Atomics.store(change.isDone, 0, 1)
    Atomics.notify(change.isDone, 0)
  }, change.afterMs)
})
