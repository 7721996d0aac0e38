/** The build bundles jsonc-parser into this module (esbuild.config.js): its main file is UMD, which breaks in a program's bundle. */
export {
  applyEdits,
  findNodeAtLocation,
  getNodePath,
  getNodeValue,
  modify,
  parseTree,
  printParseErrorCode,
} from 'jsonc-parser';
