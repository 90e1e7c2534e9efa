# frozen_string_literal: true

require 'rails'
require 'action_dispatch/railtie'

module Holdfast
  module Logins
    # Lets the guards see the session before Rails saves it, and lets a model find the request.
    class Middleware
      def self.env = Thread.current[:holdfast_logins_env]

      def initialize(app)
        @app = app
      end

      def call(env)
        outer = Middleware.env
        Thread.current[:holdfast_logins_env] = env
        if Logins.settings.scopes.empty?
          raise ConfigurationError, 'Holdfast sees no login: the routes have no devise_for, and ' \
                                    'config.holdfast_logins.session_keys is not set.'
        end
        # Action Cable connects in a thread of its own, which must not read the session while this one checks it.
        env['rack.session']&.empty? if env['HTTP_UPGRADE']
        @app.call(env).tap do
          env[Guards::ENV_KEY]&.settle
          Logins.settings.unseen_logins.report(env['rack.session'])
        end
      ensure
        Thread.current[:holdfast_logins_env] = outer
      end
    end

    # Included in every controller.
    module Controller
      private

      def holdfast_logins(scope = nil) = Guard.of(request.env, scope)
    end

    # Installs the gem in the application.
    class Railtie < Rails::Railtie
      config.holdfast_logins = ActiveSupport::OrderedOptions.new
      config.action_dispatch.rescue_responses.merge!(
        'Holdfast::Logins::NotLoggedInError' => :unauthorized,
        'Holdfast::Logins::ReauthenticationRequiredError' => :forbidden
      )

      initializer 'holdfast_logins.hooks' do |app|
        CheckedSession.install
        app.middleware.insert_before(Rack::Head, Middleware)
        ActiveSupport.on_load(:action_controller) do
          include Controller
          helper_method :holdfast_logins if respond_to?(:helper_method)
        end
        ActiveSupport.on_load(:active_record) do
          AccountChanges::BeforeCommit.verify(self, ActiveRecord::ConnectionAdapters::AbstractAdapter)
          extend AccountChanges::SecurePassword
        end
        if defined?(::Devise)
          require_relative 'devise_hooks'
          DeviseHooks.install
        end
      end

      # A wrong setting stops the start, except where Rails builds an image without the application's secrets.
      config.after_initialize { Logins.settings unless ENV.key?('SECRET_KEY_BASE_DUMMY') }

      rake_tasks { load File.expand_path('transition.rake', __dir__) }
    end
  end
end
