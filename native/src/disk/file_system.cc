#include <sys/vfs.h>

#include <cerrno>
#include <utility>

#include "../binding.h"

namespace chorale {

namespace {

/** On the thread pool, because a file system may hang. */
class StatWorker : public Napi::AsyncWorker {
 public:
  StatWorker(Napi::Env env, std::string path) : AsyncWorker(env), path_(std::move(path)) {}

  napi_deferred deferred = nullptr;

 private:
  void Execute() override {
    do error_ = statfs(path_.c_str(), &stats_) == 0 ? 0 : errno;
    while (error_ == EINTR);
  }

  void OnOK() override {
    // Only the C interface is safe here: in a worker that is being terminated, even the creation of an exception fails.
    napi_value object;
    if (napi_create_object(Env(), &object) != napi_ok) return;
    const std::pair<const char*, double> fields[] = {
        {"errno", -error_},        {"type", stats_.f_type},     {"frsize", stats_.f_frsize}, {"blocks", stats_.f_blocks},
        {"bfree", stats_.f_bfree}, {"bavail", stats_.f_bavail}, {"files", stats_.f_files},   {"ffree", stats_.f_ffree}};
    for (const auto& [name, number] : fields) {
      napi_value value;
      if (napi_create_double(Env(), number, &value) != napi_ok || napi_set_named_property(Env(), object, name, value) != napi_ok) return;
    }
    napi_resolve_deferred(Env(), deferred, object);
  }

  const std::string path_;
  struct statfs stats_ {};
  int error_ = 0;
};

Napi::Value StatFileSystem(Napi::Env env, const std::string& path) {
  auto worker = std::make_unique<StatWorker>(env, path);
  napi_value promise;
  if (napi_create_promise(env, &worker->deferred, &promise) != napi_ok) throw Napi::Error::New(env);
  worker.release()->Queue();
  return {env, promise};
}

}  // namespace

/** The statfs of Node.js lacks f_frsize, the unit of the block counts. */
static const Exports kExports([](Napi::Object exports) { Export<StatFileSystem>(exports, "statFileSystem"); });

}  // namespace chorale
