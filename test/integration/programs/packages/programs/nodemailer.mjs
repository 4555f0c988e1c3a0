import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import nodemailer from 'nodemailer'
import { host, listen, port } from '../support/http.mjs'

const server = await listen(
  createServer((socket) => {
    socket.write('220 ready\r\n')
    createInterface({ input: socket }).on('line', (line) => {
      if (/^(MAIL|RCPT|Subject|Content-Disposition)/.test(line)) console.log(line)
      if (line === 'DATA') socket.write('354 continue\r\n')
      else if (/^(EHLO|MAIL|RCPT|\.$)/.test(line)) socket.write('250 ok\r\n')
    })
  }),
)
const mail = {
  from: 'shop@example.com',
  to: 'ada@example.com',
  subject: 'Grüße',
  attachments: [{ path: 'support/orders.proto' }],
}
console.log((await nodemailer.createTransport({ host, port }).sendMail(mail)).accepted)
server.close()
