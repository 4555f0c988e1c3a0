// Pipelines its lookups on one connection.
import { connect } from 'node:net'
import { serve } from './http.mjs'
import { onLines } from './lines.mjs'

let connection

function open() {
  const socket = connect(7000, 'directory').on('error', (error) => console.error(error.message))
  const waiting = []
  onLines(socket, (line) => waiting.shift()?.(line))
  return { socket, waiting }
}

serve(
  ({ url }) =>
    new Promise((resolve, reject) => {
      if (!connection?.socket.writable) connection = open()
      const { socket, waiting } = connection
      const timer = setTimeout(() => {
        // The bug: the reply may still come, and then goes to the next in line.
        if (process.env.REPAIRED) socket.destroy()
        else waiting.splice(waiting.indexOf(answer), 1)
        reject(new Error('the lookup timed out'))
      }, 1_000)
      function answer(body) {
        clearTimeout(timer)
        resolve({ body })
      }
      waiting.push(answer)
      socket.write(`${url.slice(1)}\n`)
    }),
)
