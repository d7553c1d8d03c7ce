// ctrip-apollo: client.js META_SERVER APPLICATION. After "ready" it waits for a change of the key greeting.
const apollo = require('ctrip-apollo')

const assertEqual = (actual, expected) => {
  if (actual !== expected) throw new Error(`${actual}, not ${expected}`)
}

const main = async () => {
  const namespace = await apollo({ host: process.argv[2], appId: process.argv[3] }).namespace('application').ready()
  assertEqual(namespace.get('greeting'), '你好, world')
  const changed = new Promise((resolve, reject) => {
    namespace.on('change', resolve)
    setTimeout(() => reject(new Error('no change is heard')), 60000)
  })
  console.log('ready')
  assertEqual((await changed).key, 'greeting')
  assertEqual(namespace.get('greeting'), 'bye')
  console.log('done')
}

main().then(() => process.exit(0), error => {
  console.error(error)
  process.exit(1)
})
