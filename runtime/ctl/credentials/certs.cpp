#include <troupe/runtime/ctl/credentials/certs.hpp>

#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

#include <memory>

namespace troupe::ctl {

namespace {

void add_make(CLI::App& app, session& with) {
  constexpr auto example = "troupectl certs make certs --node n1 --node "
                           "n2=n2.example,10.0.0.2 --client admin";
  auto* x = add_command(app, "make",
                        "Create CAs and certificates for a cluster", example);
  auto wanted = std::make_shared<certs_wanted>();
  x->add_option("DIR", wanted->directory, "Directory for the certificates")
      ->required();
  x->add_option("--node", wanted->nodes,
                "NAME or NAME=HOST,HOST: a node and the host names used to "
                "reach it; repeatable")
      ->expected(1)
      ->take_all();
  x->add_option("--client", wanted->clients,
                "NAME of a person or program that uses HTTP; repeatable")
      ->expected(1)
      ->take_all();
  x->footer(std::string{"Nodes and clients have separate CAs: any certificate "
                        "signed by ca.pem counts as\n"
                        "a node. Safe to repeat: existing certificates are "
                        "kept, and renewed in their\n"
                        "last 30 days or for a new host. ca.key and "
                        "client-ca.key can sign any\n"
                        "certificate: keep them off the nodes.\n\n"
                        "Example:\n  "}
            + example);
  x->callback([wanted, &with] { make_certs(*wanted, with); });
}

void add_show(CLI::App& app, session& with) {
  constexpr auto example =
      "troupectl certs show certs/n1.pem --ca certs/ca.pem --host n1.example";
  auto* x = add_command(app, "show",
                        "Show certificates and check them for use by a node",
                        example);
  auto asked = std::make_shared<certs_asked>();
  x->add_option("WHAT", asked->what,
                "A PEM file, or the HOST:PORT of a link or HTTPS listener")
      ->required();
  x->add_option("--ca", asked->ca, "PEM file of the nodes' CAs")
      ->envname("TROUPE_CA");
  x->add_option("--key", asked->key, "PEM file of the certificate's key");
  x->add_option(
      "--host", asked->host,
      "Host name used to reach the node (default: HOST of HOST:PORT)");
  x->footer(
      std::string{"Exits with 1 if a node would reject the certificate.\n\n"
                  "Example:\n  "}
      + example);
  x->callback([asked, &with] {
    if (!show_certs(*asked, with))
      throw CLI::RuntimeError{static_cast<int>(exit_code::refused)};
  });
}

} // namespace

void add_certs_commands(CLI::App& app, session& with) {
  auto* x = add_command(app, "certs", "Create and inspect certificates",
                        "troupectl certs make certs --node n1 --client admin");
  x->require_subcommand(1);
  add_make(*x, with);
  add_show(*x, with);
}

} // namespace troupe::ctl
