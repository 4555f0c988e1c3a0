async function count() {
  for (let i = 0; i < 8; i++) console.log('count', await i)
}
const returnPromise = async () => Promise.resolve('returned')
count()
returnPromise().then(console.log)
Promise.resolve('finally').finally(() => {}).then(console.log)
Promise.all([1, Promise.resolve(2)]).then(console.log)
Promise.race([new Promise(() => {}), 'race']).then(console.log)
Promise.allSettled([Promise.reject(1), 2]).then(console.log)
Promise.any([Promise.reject(1)]).catch((error) => console.log(error.name, error.errors))
