setTimeout(() => {
  console.log('first')
  Promise.resolve().then(() => console.log('promise between timers'))
}, 5)
setTimeout(console.log, 5, 'second')
clearTimeout(Number(setTimeout(console.log, 5, 'cancelled')))
let count = 0
setInterval(function () {
  console.log('interval', ++count)
  if (count === 3) clearInterval(this)
}, 10)
console.log(setTimeout(console.log, 60_000, 'unreferenced').unref().hasRef())
