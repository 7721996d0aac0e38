/** An `import` of node:http reads all its exports. Since Node.js 22 that loads the WebSocket client, which takes 7 MB per thread. */
export const http = process.getBuiltinModule('node:http');
