import mysql from 'mysql2'
import { host, port } from '../support/http.mjs'

const server = mysql.createServer((connection) => {
  connection.serverHandshake({
    protocolVersion: 10,
    serverVersion: '8.4.0',
    connectionId: 1,
    statusFlags: 2,
    characterSet: 8,
    capabilityFlags: 0xf7df,
  })
  connection.on('query', (sql) => {
    console.log(sql)
    connection.writeOk({ affectedRows: 1, insertId: 7 })
  })
  // The server reports every disconnection as an error.
  connection.on('error', () => {})
})
await new Promise((resolve) => server.listen(port, host, resolve))
const pool = mysql.createPool({ host, port, user: 'shop', password: 'secret' }).promise()
const [{ insertId }] = await pool.query('INSERT INTO orders VALUES (?, ?)', ["tea's", new Date(0)])
console.log(insertId)
await pool.end()
server.close()
