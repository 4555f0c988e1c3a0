import fs from 'node:fs'

const dir = fs.mkdtempSync(`${process.env.DATA}/files-`)
const output = fs.createWriteStream(`${dir}/a`)
for (const event of ['open', 'ready', 'finish', 'close']) output.on(event, () => console.log(event))
output.write('0123')
output.end('456789')
output.on('close', async () => {
  const input = fs.createReadStream(`${dir}/a`, { encoding: 'utf8', start: 1, end: 7, highWaterMark: 3 })
  for await (const chunk of input) console.log(chunk)
  console.log(output.bytesWritten, input.bytesRead)
  fs.createReadStream(`${dir}/none`).on('error', ({ code }) => console.log(code))
})
