setInterval(() => {}, 1000)
process.on('exit', () => console.log('never'))
process.once('SIGINT', () => {
  console.log('raising it again')
  process.kill(process.pid, 'SIGINT')
})
process.kill(process.pid, 'SIGINT')
