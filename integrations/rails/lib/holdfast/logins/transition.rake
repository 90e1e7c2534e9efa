# frozen_string_literal: true

namespace :holdfast do
  desc 'Keep the logins from before holdfast-logins valid: DAYS=31 [SCOPE=user] [MODEL=User] [TENANT=name]'
  task transition: :environment do
    days = Integer(ENV.fetch('DAYS', ''), 10, exception: false)
    abort 'Say for how many days the earlier logins stay valid, as with DAYS=31.' unless days&.positive?

    settings = Holdfast::Logins.settings
    scopes = ENV.key?('SCOPE') ? [settings.scope(ENV.fetch('SCOPE'))] : settings.scopes
    abort 'Give SCOPE together with MODEL, because there are several scopes.' if ENV.key?('MODEL') && scopes.many?

    tenant = ENV.fetch('TENANT', nil).presence
    if tenant && !settings.names_users?
      abort 'Leave out TENANT. Without config.holdfast_logins.user, one run covers all tenants.'
    end
    if Holdfast::Logins::Tenants.apartment? && settings.names_users?
      tenant ? Apartment::Tenant.switch!(tenant) : tenant = Apartment::Tenant.current
    end

    models = scopes.map do |scope|
      (ENV.key?('MODEL') ? ENV.fetch('MODEL').safe_constantize : scope.model) ||
        abort("The scope #{scope.name} has no such model. Name it, as with SCOPE=#{scope.name} MODEL=Account.")
    end
    counts = scopes.zip(models).map do |scope, model|
      count = Holdfast::Logins::Transition.new(scope, model, days.days).run(tenant)
      puts "Created #{count} transition records for the scope #{scope.name}."
      count
    rescue Holdfast::Logins::Error => e
      abort "Scope #{scope.name}: #{e.message}#{' SCOPE=NAME selects one scope.' if scopes.many?}"
    end
    abort 'There are no users, so the transition has not run.' if counts.sum.zero?
  end
end
