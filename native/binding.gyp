{
  'variables': {
    # GYP_DEFINES=sanitize=1 builds with ASan and UBSan (README.md).
    'sanitize%': 0,
  },
  'conditions': [
    ['OS=="linux" and (target_arch=="x64" or target_arch=="arm64")', {
      'targets': [{
        'target_name': 'chorale',
        'sources': ['src/units/network.cc', 'src/units/ipc.cc', 'src/units/system.cc'],
        'include_dirs': ['<!(node -p "require(\'node-addon-api\').include_dir")'],
        # A terminating worker cannot take exceptions; unless they are swallowed, the process aborts.
        'defines': ['NAPI_VERSION=8', 'NAPI_CPP_EXCEPTIONS', 'NODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS', '_GNU_SOURCE'],
        'cflags': ['-Wall', '-Wextra', '-O2', '-fvisibility=hidden'],
        'cflags!': ['-fno-exceptions'],
        'cflags_cc': ['-std=c++17', '-fexceptions'],
        'cflags_cc!': ['-fno-exceptions', '-std=gnu++17', '-std=gnu++20'],
        # nodelete: an exiting worker would unload an addon that only it has loaded, but the SIGBUS handler must stay.
        # now: an addon built for another C library must fail at load time, not at the first call of a missing function.
        'ldflags': ['-Wl,-z,nodelete', '-Wl,-z,now'],
        'conditions': [
          ['sanitize==1', {
            'cflags': ['-fsanitize=address,undefined', '-fno-sanitize-recover=undefined', '-fno-omit-frame-pointer', '-g', '-O1'],
            'cflags!': ['-O2'],
            'ldflags': ['-fsanitize=address,undefined'],
          }],
        ],
      }, {
        'target_name': 'chorale-subreaper',
        'type': 'executable',
        'sources': ['src/subreaper/descendants.c', 'src/subreaper/launch.c', 'src/subreaper/main.c', 'src/subreaper/record.c'],
        'defines': ['_GNU_SOURCE'],
        'cflags': ['-std=c11', '-Wall', '-Wextra', '-O2'],
        # One runs per supervised program, so it omits the C++ library that the linker would add.
        'ldflags': ['-Wl,--as-needed'],
      }],
    }, {
      'targets': [{
        'target_name': 'chorale',
        'type': 'none',
        'variables': {
          'refusal': '<!(node -e "console.error(\'Chorale runs on Linux x86-64 and arm64 only; there is no native driver for this platform.\'); process.exit(1)")',
        },
      }],
    }],
  ],
}
