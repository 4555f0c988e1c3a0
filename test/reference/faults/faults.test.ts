import { testArea } from '../area-tests.ts'

testArea('faults')
