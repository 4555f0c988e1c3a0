try {
  require('not-installed')
} catch (error) {
  console.log(error.code)
}
const name = ['node', 'path'].join(':')
console.log(require(name).basename(__filename), require(name).dirname(__filename) === __dirname)
process.env.COUNT = 1
globalThis.answer = 42
console.log([process.env.COUNT], Function('return answer')(), Function('return this')() === globalThis)
