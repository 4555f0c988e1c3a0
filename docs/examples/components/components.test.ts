import { testModel } from 'kube-orrery/vitest'
import apiServer from './api-server.ts'

testModel(apiServer)
