import fs from 'node:fs'

const dir = fs.mkdtempSync(`${process.env.DATA}/files-`)
fs.writeFile(`${dir}/a`, 'one', (error) => {
  console.log('written', error)
  fs.readFile(`${dir}/none`, ({ code }) => {
    console.log(code)
    setTimeout(() => console.log('timeout'))
    setImmediate(() => console.log('immediate'))
    process.nextTick(() => console.log('tick'))
  })
})
Promise.resolve().then(() => console.log('promise'))
