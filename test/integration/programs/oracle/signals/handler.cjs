const work = setInterval(() => {}, 1000)
process.on('SIGTERM', (name, number) => {
  console.log(name, number)
  clearInterval(work)
})
process.kill(process.pid)
console.log('sent')
